// Runs a WASI (preview 1) program in virtual time, with the line protocol of virtual_time.cjs.
// The program has one thread, and gets its clock, its random bytes and its input only from these functions.
"use strict";

const crypto = require("node:crypto");
const fs = require("node:fs");
const { preemptible } = require("./wasm_preemption.cjs");

const [AGAIN, BAD_FILE, NO_SUCH_FILE, NOT_SUPPORTED] = [6, 8, 44, 52];
const [CLOCK, READABLE] = [0, 1];
const [STDIN, STDOUT, STDERR, ROOT, LOG_FILE] = [0, 1, 2, 3, 4];
const [CREATE, ABSOLUTE, NONBLOCKING] = [1, 1, 4];
const MOST_POLLS = 2000; // a program that reads the clock this often without waiting pauses for a millisecond

const seed = process.env.DISTLAB_VIRTUAL_TIME;
const EPOCH = 1735689600n * 10n ** 9n + BigInt(seed.split(" ")[1]); // no two nodes' clocks are equal
const hash = (text) => crypto.createHash("sha256").update(text).digest();
const entropy = crypto.createCipheriv("aes-256-ctr", hash(seed), Buffer.alloc(16));
const file = fs.readFileSync(process.argv[2]);
const isGo = file.includes("runtime.netpoll");

// Times are in microseconds. `now` is the driver's, and `clock` is the program's latest reading.
let now = 0,
  clock = 0,
  polls = 0,
  writableAt = 0,
  input = Buffer.alloc(0);
let state = 1,
  eagerness = 0,
  steps = 0,
  wokenByTimerAt = -1;
const random = () => {
  state = (state * 48271) % 0x7fffffff;
  return state / 0x7fffffff;
};

let memory,
  cached = Buffer.alloc(0);
const heap = () => {
  if (!cached.length) cached = Buffer.from(memory.buffer); // growth empties the old buffer
  return cached;
};
const slice = (at, size) => heap().subarray(at, at + size);
const get = (at) => heap().readUInt32LE(at);
const set = (at, value) => void heap().writeUInt32LE(value, at);
const buffers = (at, count) =>
  Array.from({ length: count }, (_, i) => slice(get(at + 8 * i), get(at + 8 * i + 4)));
const chunk = Buffer.alloc(1 << 16);

function idle(due) {
  fs.writeSync(STDOUT, `\0${due < 1e17 ? due : -1}\n`);
  let line = Buffer.alloc(0);
  while (line.at(-1) !== 10)
    line = Buffer.concat([line, chunk.subarray(0, fs.readSync(STDIN, chunk) || process.exit(0))]);
  const space = line.indexOf(" ");
  now = Number(line.toString("latin1", 0, space));
  polls = steps = 0;
  if (line.length === space + 2) return;
  input = Buffer.concat([input, line.subarray(space + 1).map((byte) => byte || 10)]);
  // The same switches recur when the minimizer has removed earlier operations.
  state = 1 + hash(`${seed} ${now}`).readUIntLE(0, 3);
  eagerness = 0.05;
}

// Short and long turns alternate, so that one handler can overtake another anywhere. Long loops switch less often.
function shouldPreempt() {
  if (random() >= eagerness * Math.min(1, 1000 / ++steps)) return false;
  eagerness = 0.005 ** random();
  return true;
}

function strings(name, texts) {
  const all = texts.map((text) => Buffer.from(`${text}\0`));
  return {
    [`${name}_sizes_get`]: (count, size) => {
      set(count, all.length);
      set(size, Buffer.concat(all).length);
    },
    [`${name}_get`]: (pointers, at) =>
      all.forEach((text, i) => {
        set(pointers + 4 * i, at);
        at += text.copy(heap(), at);
      }),
  };
}

// Returns a function that tells from which time a subscription of poll_oneoff is ready.
function readiness(at) {
  const kind = heap()[at + 8],
    timeout = heap().readBigUInt64LE(at + 24);
  if (kind === READABLE) return () => (input.length ? 0 : Infinity);
  if (kind !== CLOCK) return () => writableAt;
  const due =
    heap()[at + 40] & ABSOLUTE
      ? Number(timeout - EPOCH) / 1000
      : Math.max(now, clock) + Number(timeout) / 1000;
  return () => (timeout ? Math.ceil(due) : 0);
}

// A call that returns nothing has succeeded.
const calls = {
  ...strings("args", process.argv.slice(2)),
  ...strings(
    "environ",
    Object.entries(process.env).map((pair) => pair.join("=")),
  ),
  proc_exit: (code) => process.exit(code),
  sched_yield() {},
  clock_time_get(_id, _precision, out) {
    if (++polls > MOST_POLLS) idle(Math.max(now, Math.ceil(clock)) + 1000);
    clock = Math.max(clock + 0.125, now); // as on a real machine, two readings differ
    heap().writeBigUInt64LE(EPOCH + BigInt(clock * 1000), out);
  },
  random_get(at, size) {
    if (at === 0) return Number(shouldPreempt());
    entropy.update(Buffer.alloc(size)).copy(heap(), at);
  },
  // There is no file system, but many programs create a log file. Its text goes to standard error.
  fd_prestat_get(fd, out) {
    if (fd !== ROOT) return BAD_FILE;
    set(out, 0);
    set(out + 4, 1);
  },
  fd_prestat_dir_name: (_fd, out) => void heap().write("/", out),
  path_filestat_get: () => NO_SUCH_FILE,
  path_open: (_fd, _lookup, _path, _size, flags, ...rest) =>
    flags & CREATE ? set(rest.at(-1), LOG_FILE) : NO_SUCH_FILE,
  fd_close() {},
  fd_sync() {},
  fd_fdstat_set_flags() {},
  fd_fdstat_get(fd, out) {
    slice(out, 24).fill(0)[2] = isGo && fd <= STDOUT ? NONBLOCKING : 0;
  },
  fd_read(fd, at, count, out) {
    if (fd !== STDIN) return BAD_FILE;
    while (!isGo && !input.length) idle(Infinity);
    if (!input.length) return AGAIN;
    const size = input.copy(buffers(at, count).find((buffer) => buffer.length) ?? Buffer.alloc(0));
    input = input.subarray(size);
    set(out, size);
  },
  fd_write(fd, at, count, out) {
    // Sending takes time, in which other messages arrive. Periodic work stalls more, since it rarely meets a handler.
    const [chance, longest] = wokenByTimerAt === now ? [0.4, 5000] : [0.05, 1000];
    if (isGo && fd === STDOUT && random() < chance) {
      writableAt = now + Math.ceil(longest * random());
      return AGAIN;
    }
    set(out, fs.writeSync(Math.min(fd, STDERR), Buffer.concat(buffers(at, count))));
  },
  poll_oneoff(from, to, count, out) {
    const wanted = Array.from({ length: count }, (_, i) => ({
      at: from + 48 * i,
      due: readiness(from + 48 * i),
    }));
    const firstDue = () => Math.min(...wanted.map((one) => one.due()));
    while (firstDue() > now) idle(firstDue());
    const ready = wanted.filter((one) => one.due() <= now);
    ready.forEach(({ at, due }, i) => {
      if (heap()[at + 8] === CLOCK && due() > 0) wokenByTimerAt = now;
      const event = slice(to + 32 * i, 32).fill(0);
      event.set(slice(at, 8));
      event[10] = heap()[at + 8];
    });
    set(out, ready.length);
  },
};

let program;
try {
  const imports = {
    wasi_snapshot_preview1: new Proxy(calls, {
      get: (known, name) => known[name] ?? (() => NOT_SUPPORTED),
    }),
  };
  program = new WebAssembly.Instance(new WebAssembly.Module(preemptible(file)), imports).exports;
  if (!program._start || !program.memory) throw new Error("it must export _start and memory");
} catch (error) {
  fs.writeSync(
    STDERR,
    `This is not a WASI program (${error.message}). Build it with GOOS=wasip1 GOARCH=wasm.\n`,
  );
  process.exit(1);
}
memory = program.memory;
program._start();
