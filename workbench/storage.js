// The student's work in localStorage: files by path (lab0_rpc/echo.py), and points by part.
//
// All courses on one origin share localStorage, so every key starts with the path of its course's site.

const COURSE = new URL("..", location).pathname;
const unsaved = new Map(); // key -> value that the browser refused to store

const keyOf = (name) => `distlab ${COURSE} ${name}`;
export const isKeyOf = (key, name) => key === keyOf(name);
export const hasUnsaved = () => unsaved.size > 0;

// Every access to localStorage throws where the browser blocks site data.
function attempt(action, otherwise) {
  try {
    return action();
  } catch {
    return otherwise;
  }
}

export const isAvailable = attempt(() => localStorage.length >= 0, false);
export const load = (name) =>
  unsaved.get(keyOf(name)) ?? attempt(() => localStorage.getItem(keyOf(name)), null);

// A value of null deletes the entry.
export function store(name, value) {
  const key = keyOf(name);
  unsaved.delete(key);
  try {
    if (value === null) localStorage.removeItem(key);
    else localStorage.setItem(key, value);
  } catch {
    if (value !== null) unsaved.set(key, value);
  }
}

// Resolves to whether the browser promises not to evict the storage. It may ask the student first.
export const requestPersistence = async () =>
  (await navigator.storage?.persist?.().catch(() => false)) ?? false;

// -- work saved by earlier releases ---------------------------------------------------------------------------------
// Their keys do not name a course. The first course that is opened copies the work, and the others offer to.
// The old keys are never deleted, because a course on an earlier release may still use them.

const OWNER = "distlab legacy owner";
const DECIDED = "legacy decided";

function legacyEntries() {
  return attempt(() => Object.entries(localStorage), []).flatMap(([key, value]) => {
    const [, isPoints, name] = key.match(/^distlab(-points)?:(.+)$/) ?? [];
    return name ? [[isPoints ? `points:${name}` : name, value]] : [];
  });
}

// Entries that this course already has are not replaced.
export function copyLegacyWork() {
  for (const [name, value] of legacyEntries()) if (load(name) === null) store(name, value);
  if (!hasUnsaved()) ignoreLegacyWork(); // otherwise the next visit copies the rest
}

export const ignoreLegacyWork = () => store(DECIDED, "yes");

// Returns the path of the other course that took the old work, if the student still has to decide; otherwise null.
export function migrate() {
  if (load(DECIDED) || !legacyEntries().length) return null;
  const owner = localStorage.getItem(OWNER) ?? COURSE;
  if (owner !== COURSE) return owner;
  attempt(() => localStorage.setItem(OWNER, COURSE));
  copyLegacyWork();
  return null;
}
