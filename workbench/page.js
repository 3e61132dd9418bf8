// Code that the workbench and the playground share.

export const $ = (id) => document.getElementById(id);

export function element(tag, properties = {}, ...children) {
  const made = Object.assign(document.createElement(tag), properties);
  made.append(...children);
  return made;
}

export function showRun(page) {
  const frame = $("run").querySelector("iframe");
  frame.onload = () => {
    frame.contentWindow.focus();
    frame.contentWindow.addEventListener(
      "keydown",
      ({ key }) => key === "Escape" && $("run").close(),
    );
  };
  frame.srcdoc = page;
  $("run").showModal();
}

// Resolves when the latest release's service worker is active or cannot be installed, so that Python's files are
// downloaded only once. A service worker that replaces an older one reloads the page.
export const installed = (async () => {
  const registration = await navigator.serviceWorker.register("../offline.js", {
    updateViaCache: "none",
  });
  if (!registration.installing) await registration.update();
  const worker = registration.installing ?? registration.waiting ?? registration.active;
  while (!["activated", "redundant"].includes(worker.state)) {
    await new Promise((resolve) => worker.addEventListener("statechange", resolve, { once: true }));
  }
})().catch(() => {});

// Request again the files that were loaded before the service worker started, so that it caches them for offline use.
export function keepOffline(addresses) {
  const keep = () => {
    if (navigator.serviceWorker?.controller)
      for (const address of addresses()) fetch(address).catch(() => {});
  };
  navigator.serviceWorker?.addEventListener("controllerchange", keep);
  return keep;
}
