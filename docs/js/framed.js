// The workbench shows a handout in a frame, below its own header.
if (window.frameElement) document.querySelector(".md-header")?.style.setProperty("display", "none");
