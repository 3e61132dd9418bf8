// Makes the goroutines of a Go program preemptible, which they are not in WebAssembly, so that data races appear.
//
// Go's runtime preempts a goroutine by storing a special value in its stack guard, which the next function call checks.
// This module adds such a store to the start of functions. The host decides when, by returning 1 for random_get(0, 0).
"use strict";

const [CUSTOM, IMPORTS, CODE] = [0, 2, 10];
const FUNCTION_NAMES = 1;
const LARGE_FRAME = Buffer.of(0x23, 2, 0xa7, 0x28, 2, 16, 0x41); // stackguard0, and the start of a constant
const SHARED_STATE =
  /^(runtime\.(map|growslice)|internal_runtime_maps\.|internal_sync\.|encoding_json\.(Unm|M)arshal$)/;
const LIBRARY =
  /^(runtime|internal|reflect|encoding|strconv|unicode|bytes|strings|fmt|syscall|type|go)[._]|^[^.]*$/;

class Reader {
  constructor(bytes) {
    this.bytes = bytes;
    this.at = 0;
  }
  number() {
    for (let value = 0, scale = 1; ; scale *= 128) {
      value += (this.bytes[this.at] & 127) * scale;
      if (!(this.bytes[this.at++] & 128)) return value;
    }
  }
  block() {
    const size = this.number();
    this.at += size;
    return this.bytes.subarray(this.at - size, this.at);
  }
  list(read) {
    return Array.from({ length: this.number() }, () => read(this));
  }
  sections() {
    const found = [];
    while (this.at < this.bytes.length) found.push([this.number(), this.block()]);
    return found;
  }
}

const number = (value) => (value < 128 ? [value] : [(value & 127) | 128, ...number(value >>> 7)]);
const block = (bytes) => [Buffer.from(number(bytes.length)), bytes];

function check(ask) {
  const goroutine = [0x23, 2, 0xa7]; // the address in global 2
  return Buffer.from([
    ...[0x41, 0, 0x41, 0, 0x10, ...number(ask), 0x04, 0x40], // if random_get(0, 0)
    ...[...goroutine, 0x29, 3, 24, 0x42, 0x7f, 0x51, 0x04, 0x40], // and stackguard1 is -1, unlike on the system stack,
    ...[...goroutine, 0x42, 0xde, 0x75, 0x37, 3, 16, 0x0b, 0x0b], // set stackguard0 to stackPreempt, which is -1314
  ]);
}

// A function with a large frame adds its size to the guard. With stackPreempt, the sum would overflow, and the function
// would skip its stack check. Returns the body with a test for that value.
function withoutOverflow(body) {
  const start = body.indexOf(LARGE_FRAME);
  if (start < 0) return body;
  const reader = new Reader(body);
  reader.at = start + LARGE_FRAME.length;
  reader.number();
  if (body[reader.at++] !== 0x6a || body[reader.at++] !== 0x4d) return body; // i32.add, i32.le_u
  const orPreempted = Buffer.of(...LARGE_FRAME, 0xde, 0x75, 0x46, 0x72);
  return Buffer.concat([body.subarray(0, reader.at), orPreempted, body.subarray(reader.at)]);
}

// Returns the changed module, or the same one if it lacks the names or the stack checks of Go's functions.
exports.preemptible = (bytes) => {
  const sections = new Reader(bytes.subarray(8)).sections();
  const readers = (kind, among = sections) =>
    among.filter(([id]) => id === kind).map(([, body]) => new Reader(body));
  const table =
    readers(CUSTOM)
      .find((reader) => `${reader.block()}` === "name")
      ?.sections() ?? [];
  const names = readers(FUNCTION_NAMES, table)[0]?.list((reader) => {
    reader.number(); // the index
    return `${reader.block()}`;
  });
  if (!names?.includes("runtime.newstack") || !bytes.includes(LARGE_FRAME)) return bytes;
  const imports = readers(IMPORTS)[0].list(
    (reader) => `${[reader.block(), reader.block(), reader.number(), reader.number()][1]}`,
  );
  const added = check(imports.indexOf("random_get"));
  const bodies = readers(CODE)[0]
    .list((reader) => withoutOverflow(reader.block()))
    .map((body, index) => {
      if (LIBRARY.test(names[index]) && !SHARED_STATE.test(names[index])) return body;
      const locals = new Reader(body);
      locals.list((reader) => [reader.number(), reader.number()]);
      return Buffer.concat([body.subarray(0, locals.at), added, body.subarray(locals.at)]);
    });
  const code = Buffer.concat([Buffer.from(number(bodies.length)), ...bodies.flatMap(block)]);
  return Buffer.concat([
    bytes.subarray(0, 8),
    ...sections.flatMap(([id, body]) => [Buffer.of(id), ...block(id === CODE ? code : body)]),
  ]);
};
