// Draws a run as a space-time diagram. Columns are nodes, rows are events, and time runs downward (not to scale).
//
// No symbol relies on color alone: each kind of event has its own shape, faults are numbered, and the decisive event is circled.

let ROW = 30; // The row height in pixels. It is larger when captions are placed below their rows.
const GUTTER = 78,
  LEAST = 54,
  MOST = 150,
  NOTES = 260,
  WIDE = 7.2,
  LINE = 15;

const escaped = (text) => String(text).replace(/[&<>"]/g, (c) => `&#${c.charCodeAt(0)};`);
const milliseconds = (time) => (time % 1000 ? (time / 1000).toFixed(1) : String(time / 1000));
const cutTo = (text, pixels) => {
  const most = Math.max(1, Math.floor(pixels / WIDE));
  return text.length <= most ? text : `${text.slice(0, most - 1)}…`;
};

// Return the x positions of the columns and captions for the given width. `notes` is 0 if captions do not fit on the right.
// biome-ignore lint/correctness/noUnusedVariables: the page joins this file with steer.js
function layout(run, width) {
  const columns = Math.max(1, run.columns.length);
  const withNotes = width >= GUTTER + columns * LEAST + NOTES;
  const wanted = run.marks.some((mark) => mark.said) ? Math.max(NOTES, width * 0.45) : NOTES;
  const room = width - GUTTER - (withNotes ? wanted : 8);
  const step = Math.max(LEAST, Math.min(MOST, room / columns));
  const x = run.columns.map((_, place) => GUTTER + step * (place + 0.5));
  const end = GUTTER + step * columns;
  return {
    x,
    step,
    end,
    notes: withNotes ? end + 10 : 0,
    width: withNotes ? width : Math.max(width, end + 8),
  };
}

// biome-ignore lint/correctness/noUnusedVariables: the page joins this file with steer.js
function draw(run, rows, frame) {
  ROW = frame.notes ? 30 : 56;
  const y = new Map();
  let height = 8;
  rows.forEach((row, n) => {
    y.set(row.place ?? -1 - n, height + ROW / 2);
    height += ROW + (row.gap ? 0 : LINE * (captionOf(run.marks[row.place], frame).length - 1));
  });
  height += 12;
  const pieces = [lifelines(run, rows, frame, y, height)];
  rows.forEach((row, n) => {
    const at = y.get(row.place ?? -1 - n);
    pieces.push(row.gap ? gap(row.gap, at, frame) : markRow(run, rows, n, row.place, at, frame, y));
  });
  return (
    `<svg xmlns="http://www.w3.org/2000/svg" width="${frame.width}" height="${height}" role="img"` +
    ` aria-label="space-time diagram, ${rows.length} rows; the same events are listed as text below">` +
    `<defs>${["", "fault", "bad"].map(tip).join("")}</defs>${pieces.join("")}</svg>`
  );
}

const tip = (style) =>
  `<marker id="tip${style}" markerUnits="userSpaceOnUse" markerWidth="9" markerHeight="9" refX="8" refY="4" orient="auto">` +
  `<path class="${style}" d="M0 0 L8 4 L0 8"/></marker>`;

function lifelines(run, rows, frame, y, height) {
  const lines = [];
  frame.x.forEach((x, column) => {
    let from = 0,
      life = "u";
    const close = (to) => {
      if (life !== "d" && to > from)
        lines.push(
          `<line class="life${life === "p" ? " paused" : ""}" x1="${x}" y1="${from}" x2="${x}" y2="${to}"/>`,
        );
    };
    for (const row of rows) {
      if (row.gap) continue;
      const now = run.marks[row.place].lives[column] || "u";
      if (now !== life) {
        close(y.get(row.place));
        [from, life] = [y.get(row.place), now];
      }
    }
    close(height - 4);
  });
  return lines.join("");
}

function gap([from, to], y, frame) {
  const words =
    `⋮ ${to - from} more` +
    (frame.notes ? (to - from === 1 ? " event: show" : " events: show") : "");
  return (
    `<g class="gap" data-from="${from}" data-to="${to}" role="button"><rect class="back" x="0" y="${y - ROW / 2}" width="${frame.width}" height="${ROW}"/>` +
    `<text x="${frame.notes || GUTTER}" y="${y + 4}">${words}</text></g>`
  );
}

function markRow(run, rows, n, place, y, frame, places) {
  const mark = run.marks[place];
  const style = mark.decisive ? "bad" : mark.faults.length || mark.shape === "bar" ? "fault" : "";
  const words = noteOf(mark);
  let drawn;
  if (mark.shape === "bar") {
    drawn = `<rect class="bar" x="${GUTTER - 10}" y="${y - 11}" width="${frame.end - GUTTER + 10}" height="22"/>`;
  } else if (mark.at < 0) drawn = "";
  else if (mark.shape === "point" || mark.from === mark.at)
    drawn = point(mark, frame.x[mark.at], y, style);
  else drawn = arrow(run, rows, n, mark, y, style, frame, places);
  const lines = captionOf(mark, frame);
  const look = frame.notes ? style : `label ${style || "dim"}`;
  const note = lines
    .map(
      (line, k) =>
        `<text class="${look}" x="${frame.notes || 14}" y="${y + (frame.notes ? 4 : 23) + k * LINE}">${escaped(line)}</text>`,
    )
    .join("");
  return (
    `<g class="row" data-place="${place}"><title>${escaped(words)}</title>` +
    `<rect class="back" x="0" y="${y - ROW / 2}" width="${frame.width}" height="${ROW + LINE * (lines.length - 1)}"/>` +
    `<text class="side" x="3" y="${y + 4}"></text><text class="dim" x="${GUTTER - 16}" y="${y + 4}" text-anchor="end">${milliseconds(mark.time)}</text>` +
    `<g class="ink">${drawn}${note}</g></g>`
  );
}

// Return a row's caption: a description of the event, its fault numbers and, for a message, its fields.
function noteOf(mark, withFields = true) {
  if (mark.said) return mark.said;
  const said =
    mark.name && withFields ? mark.fields.map(([name, text]) => `${name}=${text}`).join(" ") : "";
  const numbers = mark.faults.length ? `(fault ${mark.faults.join(", ")})` : "";
  return [`${mark.words} ${numbers}`.trim(), said].filter(Boolean).join(", ");
}

// Return the lines of a row's caption. A step of the story is wrapped; another message shows its fields only if they fit.
function captionOf(mark, frame) {
  const room = (frame.width - (frame.notes || 14)) * (mark.decisive ? 0.92 : 1);
  const words = noteOf(mark),
    most = Math.max(8, Math.floor(room / WIDE) - 1);
  if (mark.said) return words.match(new RegExp(`\\S.{0,${most - 1}}(?=\\s|$)|\\S{${most}}`, "g"));
  return [cutTo(words.length <= most ? words : noteOf(mark, false) || mark.name, room)];
}

const cross = (x, y) => `M${x - 6} ${y - 6} l12 12 m0 -12 l-12 12`;

function point(mark, x, y, style) {
  return (
    (mark.decisive ? `<circle class="halo" cx="${x}" cy="${y}" r="11"/>` : "") +
    sign(mark.symbol, x, y, style)
  );
}

function sign(symbol, x, y, style = "") {
  switch (symbol) {
    case "crash":
      return `<path class="${style || "fault"}" d="${cross(x, y)} M${x - 8} ${y - 8} h16 v16 h-16 z" stroke-width="2"/>`;
    case "fault":
      return `<path class="${style || "fault"}" d="M${x + 2} ${y - 9} l-7 10 h6 l-3 8 8 -10 h-6 z" stroke-width="1.5"/>`;
    case "pause":
      return `<path class="fault" d="M${x - 4} ${y - 7} v14 m8 -14 v14" stroke-width="3"/>`;
    case "start":
      return `<path class="dot" d="M${x} ${y - 7} l7 12 h-14 z"/>`;
    case "timer":
      return `<circle class="open" cx="${x}" cy="${y}" r="6"/><path d="M${x} ${y - 4} v4 h3"/>`;
    case "write":
      return `<path class="open" d="M${x - 6} ${y + 5} h12 l-3 -10 h-6 z"/>`;
    case "sync":
      return `<rect class="dot" x="${x - 5}" y="${y - 5}" width="10" height="10"/>`;
    case "store":
      return `<path class="dot" d="M${x} ${y - 7} l7 7 -7 7 -7 -7 z"/>`;
    case "job":
      return `<rect class="open" x="${x - 6}" y="${y - 6}" width="12" height="12"/>`;
    case "return":
      return `<circle class="open" cx="${x}" cy="${y}" r="5"/>`;
    default:
      return `<circle class="dot" cx="${x}" cy="${y}" r="5"/>`;
  }
}

function arrow(run, rows, n, mark, y, style, frame, places) {
  const start = frame.x[mark.from],
    goal = frame.x[mark.at];
  if (start === undefined) return point(mark, goal, y, style);
  // Start the arrow at the last row that is not later than the send. Go up at most four rows, so that few arrows cross.
  let left = y - 15;
  for (let up = n - 1; up >= 0 && up >= n - 4; up--) {
    if (rows[up].gap) continue;
    left = places.get(rows[up].place);
    if (run.marks[rows[up].place].time <= mark.sent) break;
  }
  const top = frame.notes ? Math.min(y - 10, left) : y - 12;
  const arrives = mark.shape === "arrow";
  const end = arrives ? goal + (goal > start ? -5 : 5) : start + (goal - start) * 0.66;
  const dashes = mark.shape === "under-way" ? ' stroke-dasharray="4 4"' : "";
  const line = `<line class="${style}" x1="${start}" y1="${top}" x2="${end}" y2="${y}"${dashes}${arrives ? ` marker-end="url(#tip${style})"` : ""}/>`;
  const lost =
    mark.shape === "lost"
      ? `<path class="${style || "fault"}" d="${cross(end, y)}" stroke-width="2"/>`
      : "";
  const name = `<text class="label" x="${(start + end) / 2}" y="${(top + y) / 2 - 3}" text-anchor="middle">${escaped(mark.name)}</text>`;
  const ring = mark.decisive ? `<circle class="halo" cx="${goal}" cy="${y}" r="11"/>` : "";
  return line + lost + ring + name;
}
