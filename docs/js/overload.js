// The controls and charts of lab 8's playground. overload-model.js has the model.
(() => {
  const form = document.getElementById("overload");
  const fields = form.elements;
  const SHOWN = 40; // seconds in a chart
  const SPEED = 3; // simulated seconds in a real one
  const options = {};
  let model;
  let isPaused = matchMedia("(prefers-reduced-motion: reduce)").matches;

  const total = (seconds, count) => seconds.reduce((sum, second) => sum + count(second), 0);

  function successes(seconds) {
    const succeeded = total(seconds, (second) => second.latencies.length);
    return (100 * succeeded) / (succeeded + total(seconds, (second) => second.failures) || 1);
  }

  // A failed request counts as infinitely slow.
  function p99(seconds) {
    const sorted = seconds.flatMap((second) => second.latencies).sort((a, b) => a - b);
    const count = sorted.length + total(seconds, (second) => second.failures);
    return sorted[Math.ceil(0.99 * count) - 1] ?? Infinity;
  }

  function drawChart(svg, seconds, height) {
    const bar = (x, h, kind) =>
      `<rect class="${kind}" x="${x}" y="${1 - h}" width=".85" height="${h}"/>`;
    svg.innerHTML = seconds
      .map(
        (second, x) =>
          (second.stalled ? bar(x, 1, "stall") : "") + bar(x, Math.min(1, height(second)), "value"),
      )
      .join("");
  }

  function draw() {
    const seconds = model.seconds.slice(0, Math.floor(model.now / 1000)).slice(-SHOWN);
    const recent = seconds.slice(-5);
    const [goodput, latency] = form.querySelectorAll("svg");
    drawChart(goodput, seconds, (second) => successes([second]) / 100);
    drawChart(latency, seconds, (second) => p99([second]) / OverloadModel.TIMEOUT);
    fields.successes.value = `${successes(recent).toFixed(0)}%`;
    fields.p99.value = p99(recent) < Infinity ? `${p99(recent)} ms` : "failed";
    fields.queued.value = model.queued;
    fields.work.value = (
      total(recent, (s) => s.executions) / total(recent, (s) => s.requests)
    ).toFixed(2);
    fields.pause.textContent = isPaused ? "Resume" : "Pause";
  }

  function readOptions() {
    for (const box of form.querySelectorAll("[type=checkbox]")) options[box.name] = box.checked;
    options.load = fields.load.value / 100;
    fields.percent.value = `${fields.load.value}%`;
  }

  function restart() {
    model = new OverloadModel(options);
    model.advance(10_000);
  }

  const actions = {
    stall: () => model.stall(2000),
    skip: () => model.advance(10_000),
    pause: () => (isPaused = !isPaused),
    restart,
  };
  for (const [name, action] of Object.entries(actions)) {
    fields[name].addEventListener("click", () => {
      action();
      draw();
    });
  }
  form.addEventListener("input", readOptions);
  setInterval(() => {
    const { top, bottom } = form.getBoundingClientRect();
    if (isPaused || document.hidden || bottom < 0 || top > innerHeight) return;
    model.advance(1000);
    draw();
  }, 1000 / SPEED);
  readOptions();
  restart();
  draw();
})();
