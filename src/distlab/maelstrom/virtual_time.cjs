// Preloaded into a Node.js program, so that the driver controls its clocks, its timers and its random numbers.
//
// Each line of the real standard input is a time in microseconds, a space, and any messages, separated by NULs. This
// module sets the clocks, runs the due timers, and passes the messages on. When the program is idle, it prints a NUL and
// the time of the next timer, or -1.
"use strict";

const crypto = require("node:crypto");
const fs = require("node:fs");
const { syncBuiltinESMExports } = require("node:module");
const { PassThrough } = require("node:stream");
const timers = require("node:timers");
const promised = require("node:timers/promises");
const { promisify } = require("node:util");

const [seed, index, seedVersion] = process.env.DISTLAB_VIRTUAL_TIME.split(" ").map(Number);
process.env.NODE_OPTIONS = process.env.DISTLAB_NODE_OPTIONS; // child processes run in real time
const real = {
  setTimeout,
  setImmediate,
  clearImmediate,
  Date,
  write: process.stdout.write.bind(process.stdout),
};
const EPOCH = Date.UTC(2025, 0, 1);
let now = 0;

// -- Clocks

const dateNow = () => EPOCH + Math.floor(now / 1000);
globalThis.Date = new Proxy(real.Date, {
  construct: (target, args, derived) =>
    Reflect.construct(target, args.length ? args : [dateNow()], derived),
  apply: () => new real.Date(dateNow()).toString(),
});
real.Date.now = dateNow;
let latest = 0; // as on a real machine, two readings of a precise clock differ
const precise = () => {
  if (seedVersion <= 1) return now * 1000;
  latest = Math.max(latest + 100, now * 1000 + index);
  return latest;
};
performance.now = () => precise() / 1e6;
process.uptime = () => now / 1e6;
process.hrtime = ([seconds, nanoseconds] = [0, 0]) => {
  const passed = precise() - seconds * 1e9 - nanoseconds;
  return [Math.floor(passed / 1e9), passed % 1e9];
};
process.hrtime.bigint = () => BigInt(precise());
Object.defineProperty(process, "pid", { value: 1000 + index });

// -- Random numbers: a stream cipher gives each node its own long sequence.

const key = crypto.createHash("sha256").update(`${seed} ${index}`).digest();
const stream = crypto.createCipheriv("aes-256-ctr", key, Buffer.alloc(16));
const bytes = (count) => stream.update(Buffer.alloc(count));
Math.random = () => bytes(6).readUIntBE(0, 6) / 2 ** 48;
const orCall = (value, callback) =>
  callback ? void process.nextTick(callback, null, value) : value;
crypto.randomBytes = (count, callback) => orCall(bytes(count), callback);
crypto.randomInt = (...args) => {
  const [low, high] = [0, ...args.filter(Number.isInteger)].slice(-2);
  return orCall(
    low + Math.floor(Math.random() * (high - low)),
    args.find((x) => typeof x === "function"),
  );
};
crypto.randomFillSync = crypto.webcrypto.getRandomValues = (array) => {
  new Uint8Array(array.buffer, array.byteOffset, array.byteLength).set(bytes(array.byteLength));
  return array;
};
crypto.randomUUID = crypto.webcrypto.randomUUID = () =>
  bytes(16)
    .toString("hex")
    .replace(/(.{8})(.{4}).(.{3}).(.{3})(.{12})/, "$1-$2-4$3-8$4-$5");

// -- Timers

const pending = new Map();
let lastId = 0;

class Timer {
  constructor(callback, delay, args, repeats) {
    // As in Node.js, a delay that is missing, too short or too long becomes 1 ms.
    const microseconds = 1000 * (delay >= 1 && delay < 2 ** 31 ? Math.trunc(delay) : 1);
    Object.assign(this, { callback, microseconds, args, repeats, id: ++lastId });
    this.refresh();
  }
  refresh() {
    this.due = now + this.microseconds;
    pending.delete(this.id);
    pending.set(this.id, this);
    return this;
  }
  close() {
    pending.delete(this.id);
    return this;
  }
  ref() {
    return this;
  }
  unref() {
    return this;
  }
  hasRef() {
    return true;
  }
  [Symbol.toPrimitive]() {
    return this.id;
  }
}

function earliest() {
  let first = null;
  for (const timer of pending.values()) if (first === null || timer.due < first.due) first = timer;
  return first;
}

const immediates = new Set();
const replacements = {
  setTimeout: (callback, delay, ...args) => new Timer(callback, delay, args, false),
  setInterval: (callback, delay, ...args) => new Timer(callback, delay, args, true),
  clearTimeout: (timer) => void pending.delete(Number(timer)),
  clearInterval: (timer) => void pending.delete(Number(timer)),
  setImmediate(callback, ...args) {
    const immediate = real.setImmediate(() => {
      immediates.delete(immediate);
      callback(...args);
    });
    immediates.add(immediate);
    return immediate;
  },
  clearImmediate(immediate) {
    immediates.delete(immediate);
    real.clearImmediate(immediate);
  },
};
Object.assign(globalThis, replacements);
Object.assign(timers, replacements);
promised.setTimeout = setTimeout[promisify.custom] = (delay, value, { signal } = {}) =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, delay, value);
    signal?.addEventListener("abort", () => {
      timer.close();
      reject(signal.reason);
    });
  });
promised.setImmediate = setImmediate[promisify.custom] = (value) =>
  new Promise((resolve) => setImmediate(resolve, value));
promised.setInterval = async function* (delay, value, options) {
  for (;;) yield await promised.setTimeout(delay, value, options);
};
promised.scheduler.wait = (delay, options) => promised.setTimeout(delay, undefined, options);
promised.scheduler.yield = promised.setImmediate;
AbortSignal.timeout = (delay) => {
  const controller = new AbortController();
  setTimeout(
    () => controller.abort(new DOMException("The operation timed out", "TimeoutError")),
    delay,
  );
  return controller.signal;
};
syncBuiltinESMExports();

// -- The loop

const input = new PassThrough();
Object.defineProperty(process, "stdin", { value: input });
const chunk = Buffer.alloc(1 << 16);

function readCommand() {
  const chunks = [];
  do {
    const count = fs.readSync(0, chunk); // the driver sends one line, and then waits
    if (count === 0) process.exit(0);
    chunks.push(Buffer.from(chunk.subarray(0, count)));
  } while (chunks.at(-1).at(-1) !== 10);
  return Buffer.concat(chunks);
}

async function idle() {
  do await new Promise(real.setImmediate);
  while (immediates.size > 0);
}

async function serve() {
  // An ES module loads asynchronously, so wait until the program listens.
  while (input.listenerCount("data") + input.listenerCount("readable") === 0) {
    await new Promise((resolve) => real.setTimeout.call(globalThis, resolve, 1));
  }
  for (;;) {
    await idle();
    real.write(`\0${earliest()?.due ?? -1}\n`);
    const command = readCommand();
    const space = command.indexOf(" ");
    now = Number(command.toString("latin1", 0, space));
    for (let timer = earliest(); timer?.due <= now; timer = earliest()) {
      timer.repeats ? timer.refresh() : timer.close();
      setImmediate(() => timer.callback(...timer.args));
      await idle();
    }
    if (command.length > space + 2)
      input.write(command.subarray(space + 1).map((byte) => byte || 10));
  }
}

real.setImmediate(serve);
