"use strict";
// The page's model of a run: the visible rows and the happened-before relation. A mark is an event that the diagram can draw.
//
// Happened-before (L. Lamport, 1978): an event follows both the previous event on its node and the event that caused it.
// Events without a node, such as faults, belong to the special host WORLD. Sharing that host does not order them.

const WORLD = "world";

// biome-ignore lint/correctness/noUnusedVariables: the page joins this file with steer.js
class Run {
  constructor(data) {
    Object.assign(this, data);
    this.known = new Map();
    this.effects = new Map();
    const last = new Map();
    this.words = {};
    for (const [id, host, cause, time, words] of data.events) {
      this.words[id] = words;
      this.known.set(id, { host, cause, before: host === WORLD ? 0 : last.get(host) || 0, time });
      if (host !== WORLD) last.set(host, id);
      if (!this.effects.has(cause)) this.effects.set(cause, []);
      this.effects.get(cause).push(id);
    }
    this.markOf = new Map(this.marks.map((mark, place) => [mark.event, place]));
    this.showEssence();
  }

  showEssence() {
    this.open = new Set(this.marks.keys().filter((place) => this.marks[place].first));
  }

  showAll() {
    this.open = new Set(this.marks.keys());
  }

  // Return the rows from top to bottom. Each row is an index into `marks`, or a gap that hides the marks in [from, to).
  rows() {
    const rows = [];
    let at = 0;
    for (const place of [...this.open].sort((a, b) => a - b)) {
      if (place > at) rows.push({ gap: [at, place] });
      rows.push({ place });
      at = place + 1;
    }
    if (at < this.marks.length) rows.push({ gap: [at, this.marks.length] });
    return rows;
  }

  // Return the IDs of the events that happened before the given event.
  past(id) {
    const found = new Set();
    const open = [id];
    while (open.length) {
      const { cause, before } = this.known.get(open.pop());
      for (const earlier of [cause, before]) {
        if (this.known.has(earlier) && !found.has(earlier)) {
          found.add(earlier);
          open.push(earlier);
        }
      }
    }
    return found;
  }

  // Return the IDs of the events that happened after the given event. One pass is enough, because events are in causal order.
  future(id) {
    const found = new Set([id]);
    for (const [later, { cause, before }] of this.known) {
      if (found.has(cause) || found.has(before)) found.add(later);
    }
    found.delete(id);
    return found;
  }

  // Return the ID of the nearest event in this event's chain of causes that has a mark, or 0 if there is none.
  causeOf(id) {
    let cause = this.known.get(id)?.cause;
    while (cause && !this.markOf.has(cause)) cause = this.known.get(cause)?.cause;
    return cause || 0;
  }

  // Return the index of the next (step = 1) or previous (step = -1) mark on the same node, or -1 if there is none.
  neighbour(place, step) {
    const { at } = this.marks[place];
    for (let other = place + step; other >= 0 && other < this.marks.length; other += step) {
      if (this.marks[other].at === at) return other;
    }
    return -1;
  }

  // Return the node's state before the event, using the last recorded value of each field.
  stateBefore(id) {
    const entry = this.states[id];
    if (entry.before) return entry.before;
    let state = {};
    for (const [number, other] of Object.entries(this.states)) {
      if (other.node !== entry.node) continue;
      if (Number(number) >= id) break;
      state = { ...(other.before || state), ...other.set };
    }
    return state;
  }
}
