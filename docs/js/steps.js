// Steps through a run (src/distlab/trace/steps.py) one event at a time, ending with the broken promise.
// It plays by itself until the reader takes over, unless the reader prefers reduced motion.
for (const run of document.querySelectorAll(".steps")) {
  const rows = [...run.querySelectorAll("g")];
  const told = [...run.querySelectorAll("li")];
  const broken = run.querySelector(".broken");
  const button = (text, by) => {
    const made = Object.assign(document.createElement("button"), {
      type: "button",
      textContent: text,
    });
    made.onclick = () => step(by);
    return made;
  };
  const back = button("Previous", -1);
  const on = button("Next", 1);
  const count = document.createElement("span");
  const bar = document.createElement("div");
  const toggle = button("Play", 0);
  toggle.onclick = () => (timer ? step(0) : play());
  bar.append(toggle, back, on, count);
  run.append(bar);
  run.querySelector("ol").hidden = false;

  let at = 0,
    timer = 0;
  function step(by) {
    clearTimeout(timer);
    timer = 0;
    toggle.textContent = "Play";
    run.querySelector("ol").ariaLive = "polite";
    show(at + by);
  }
  function play() {
    toggle.textContent = "Pause";
    run.querySelector("ol").ariaLive = "off";
    timer = setTimeout(
      () => {
        show((at + 1) % rows.length);
        play();
      },
      at === rows.length - 1 ? 3500 : 1200,
    );
  }
  function show(place) {
    at = Math.max(0, Math.min(place, rows.length - 1));
    rows.forEach((row, n) => row.classList.toggle("later", n > at));
    rows.forEach((row, n) => row.classList.toggle("at", n === at));
    told.forEach((one, n) => (one.hidden = n !== at));
    broken.style.visibility = at === rows.length - 1 ? "visible" : "hidden";
    back.ariaDisabled = String(at === 0);
    on.ariaDisabled = String(at === rows.length - 1);
    count.textContent = `${at + 1} of ${rows.length}`;
  }
  run.addEventListener("keydown", (event) => {
    const by = { ArrowLeft: -1, ArrowRight: 1, Home: -rows.length, End: rows.length }[event.key];
    if (!by) return;
    event.preventDefault();
    step(by);
  });
  show(rows.length - 1);
  if (!matchMedia("(prefers-reduced-motion: reduce)").matches) play();
}
