// Wraps the web worker (python.js), so that the page can call Python functions and await their results.

const SILENCE = 180_000; // a call that sends no message for this many milliseconds is considered stuck

export class Stopped extends Error {}

export class Python {
  #worker = new Worker("python.js", { type: "module" });
  #calls = new Map();
  #count = 0;
  #timer;

  constructor() {
    this.#worker.onerror = (event) =>
      this.stop(new Error(event.message || "This browser cannot start Python."));
    this.#worker.onmessage = ({ data: { id, progress, answer, error } }) => {
      const call = this.#calls.get(id);
      if (!progress) this.#calls.delete(id);
      this.#watch();
      if (progress) call.progressed(...progress);
      else if (error) call.reject(new Error(error));
      else call.resolve(answer);
    };
  }

  // Load the graders of `labs`, then call the named function and return its result. Without a name, only load them.
  call(labs, name, values = [], progressed = () => {}) {
    return new Promise((resolve, reject) => {
      this.#calls.set(++this.#count, { resolve, reject, progressed, name });
      this.#worker.postMessage({ id: this.#count, labs, name, values });
      this.#watch();
    });
  }

  stop(why = new Stopped()) {
    this.#worker.terminate();
    clearTimeout(this.#timer);
    for (const call of this.#calls.values()) call.reject(why);
    this.#calls.clear();
  }

  // Loading has no time limit, because the network may be slow.
  #watch() {
    clearTimeout(this.#timer);
    if ([...this.#calls.values()].some((call) => call.name))
      this.#timer = setTimeout(() => this.stop(), SILENCE);
  }
}
