// A node for all workloads, in the way that its first argument selects. Most of those ways are wrong.
import { randomUUID } from "node:crypto";
import { createInterface } from "node:readline";
import { setTimeout as sleep } from "node:timers/promises";

const mode = process.argv[2] ?? "correct";
const store = mode === "sequential" ? "seq-kv" : mode === "eventual" ? "lww-kv" : "lin-kv";
const waiting = new Map();
const elements = new Map();
let me,
  peers,
  lastId = 0;

const send = (dest, body) => console.log(JSON.stringify({ src: me, dest, body }));
const call = (dest, body) =>
  new Promise((resolve) => {
    waiting.set(++lastId, resolve);
    send(dest, { ...body, in_reply_to: null, msg_id: lastId });
  });
const gossip = () => peers.forEach((peer) => send(peer, { type: "gossip", all: [...elements] }));

function insert(name, value) {
  elements.set(name, value);
  if (mode === "sends-once") gossip();
  return {};
}

// Applies `change` to the one value that holds the whole database.
async function update(change) {
  for (;;) {
    const { value: old = {} } = await call(store, { type: "read", key: "all" });
    const state = structuredClone(old);
    const result = change(state);
    const request = {
      type: mode === "overwrites" ? "write" : "cas",
      key: "all",
      from: old,
      to: state,
      value: state,
    };
    if ((await call(store, { ...request, create_if_not_exists: true })).type !== "error")
      return result;
  }
}

const handlers = {
  init(body) {
    me = body.node_id;
    peers = body.node_ids.filter((node) => node !== me);
    (async () => {
      while (mode !== "sends-once") {
        await sleep(400 + 100 * Math.random());
        gossip();
      }
    })();
    return {};
  },
  topology: () => ({}),
  gossip: (body) => body.all.forEach(([name, value]) => elements.set(name, value)),
  echo: ({ echo }) =>
    new Promise((resolve) => (AbortSignal.timeout(5).onabort = () => resolve({ echo }))),
  generate: () => ({ id: mode === "clock" ? Math.floor(Date.now() / 1000) : randomUUID() }),
  broadcast: (body) => insert(body.message, body.message),
  add: (body) => insert(body.element ?? `${me} ${++lastId}`, body.element ?? body.delta),
  read(body) {
    const values = [...elements.values()];
    if ("key" in body) return call(store, body);
    return { messages: values, value: mode === "set" ? values : values.reduce((a, b) => a + b, 0) };
  },
  write: (body) => call(store, body),
  cas: (body) => call(store, body),
  txn: (body) =>
    update((state) => ({
      txn: body.txn.map(([kind, key, value]) => {
        if (kind === "r") return [kind, key, state[key] ?? null];
        state[key] = kind === "w" ? value : [...(state[key] ?? []), value];
        return [kind, key, value];
      }),
    })),
  send: (body) =>
    update((state) => {
      state[body.key] ??= [];
      return { offset: state[body.key].push(body.msg) - 1 };
    }),
  poll: (body) =>
    update((state) => ({
      msgs: Object.fromEntries(
        Object.entries(body.offsets).map(([key, offset]) => [
          key,
          (state[key] ?? []).map((message, at) => [at, message]).slice(offset, offset + 3),
        ]),
      ),
    })),
  commit_offsets: () => ({}),
  list_committed_offsets: () => ({ offsets: {} }),
};

for await (const line of createInterface({ input: process.stdin })) {
  const { src, body } = JSON.parse(line);
  if (body.in_reply_to) waiting.get(body.in_reply_to)(body);
  else if ([`refuses ${body.type}`, `${me} refuses ${body.type}`].includes(mode)) {
    console.error(new Error("refused"));
    send(src, { type: "error", in_reply_to: body.msg_id });
  } else
    Promise.resolve(handlers[body.type](body)).then(
      (reply) =>
        body.msg_id && send(src, { type: `${body.type}_ok`, ...reply, in_reply_to: body.msg_id }),
    );
}
