import { element } from "./elements.js";
import { bytes, precise, whole } from "./formats.js";
import { growth, quantile } from "./metrics-text.js";

/** @typedef {import("./metrics-text.js").Reading} Reading */
/** @typedef {{ before: Reading, now: Reading, seconds: number }} Step */

/** Points per line: five minutes at one reading every three seconds. */
const POINTS = 100;
/** A shorter line does not fill the width, which would suggest a long history. */
const POINTS_MIN = 20;
const WIDTH = 300;
const HEIGHT = 56;
const SVG = "http://www.w3.org/2000/svg";

/**
 * @typedef {object} Line
 * @property {string} name
 * @property {(step: Step) => number | null} read
 */

/**
 * @typedef {object} PlotSpec
 * @property {string} title
 * @property {(value: number) => string} format
 * @property {readonly Line[]} lines
 * @property {(now: Reading) => boolean} [isShown] without it, the plot is always shown
 */

/** @type {readonly PlotSpec[]} */
const PLOTS = [
  {
    title: "Commands per second",
    format: (value) => whole.format(value),
    lines: [{ name: "", read: (step) => rate(step, "ferrite_commands_processed_total") }],
  },
  {
    title: "Write latency",
    format: duration,
    lines: [
      { name: "p50", read: (step) => latency(step, "ferrite_write_duration_seconds", 0.5) },
      { name: "p99", read: (step) => latency(step, "ferrite_write_duration_seconds", 0.99) },
    ],
  },
  {
    title: "Errors per second",
    format: (value) => precise.format(value),
    lines: [{ name: "", read: (step) => rate(step, "ferrite_error_replies_total") }],
  },
  {
    title: "Keyspace memory",
    format: bytes,
    lines: [level("", "ferrite_keyspace_used_bytes")],
  },
  {
    title: "Hot and cold data",
    format: bytes,
    lines: [level("hot", "ferrite_tiering_hot_bytes"), level("cold", "ferrite_tiering_cold_bytes")],
    isShown: isTiered,
  },
  {
    title: "Hit rate",
    format: (value) => `${(value * 100).toFixed(1)}%`,
    lines: [{ name: "from memory", read: hitRate }],
    isShown: isTiered,
  },
  {
    title: "Segment files",
    format: bytes,
    lines: [level("", "ferrite_tiering_disk_bytes")],
    isShown: isTiered,
  },
  {
    title: "Reclaimable disk space",
    format: bytes,
    lines: [level("", "ferrite_tiering_reclaimable_bytes")],
    isShown: isTiered,
  },
];

export class PlotsView {
  /** @type {Reading | null} */
  #before = null;
  #beforeMs = 0;
  /** @type {readonly Plot[]} */
  #plots;

  /** @param {HTMLElement} place */
  constructor(place) {
    this.#plots = PLOTS.map((plot) => new Plot(plot));
    place.replaceChildren(...this.#plots.map(({ figure }) => figure));
  }

  /** @param {Reading} now */
  add(now) {
    const nowMs = performance.now();
    const seconds = (nowMs - this.#beforeMs) / 1000;
    for (const [at, { figure }] of this.#plots.entries()) {
      figure.hidden = PLOTS[at]?.isShown?.(now) === false;
    }
    if (this.#before !== null) {
      for (const plot of this.#plots) plot.add({ before: this.#before, now, seconds });
    }
    this.#before = now;
    this.#beforeMs = nowMs;
  }
}

class Plot {
  /** @type {HTMLElement} */
  figure;
  #plot;
  /** @type {(number | null)[][]} */
  #values;
  #figures;
  #paths;

  /** @param {PlotSpec} plot */
  constructor(plot) {
    this.#plot = plot;
    this.#values = plot.lines.map(() => []);
    this.#figures = plot.lines.map(() => element("b", {}, "–"));
    const drawing = document.createElementNS(SVG, "svg");
    drawing.setAttribute("viewBox", `0 0 ${WIDTH} ${HEIGHT}`);
    drawing.setAttribute("preserveAspectRatio", "none");
    // The figures next to the plot give the same information.
    drawing.setAttribute("aria-hidden", "true");
    this.#paths = plot.lines.map((_line, at) => {
      const path = document.createElementNS(SVG, "path");
      path.setAttribute("class", `line-${at}`);
      return path;
    });
    drawing.append(...this.#paths);
    const now = plot.lines.map(({ name }, at) =>
      element(
        "span",
        { class: `figure-${at}` },
        this.#figures[at] ?? null,
        name === "" ? null : ` ${name}`,
      ),
    );
    this.figure = element(
      "figure",
      {},
      element("figcaption", {}, plot.title),
      element("p", {}, ...now),
      drawing,
    );
    this.figure.hidden = plot.isShown !== undefined;
  }

  /** @param {Step} step */
  add(step) {
    const { lines, format } = this.#plot;
    for (const [at, { read }] of lines.entries()) {
      const value = read(step);
      const values = this.#values[at] ?? [];
      values.push(value);
      if (values.length > POINTS) values.shift();
      const figure = this.#figures[at];
      if (figure !== undefined) figure.textContent = value === null ? "–" : format(value);
    }
    const highest = Math.max(...this.#values.flat().map((value) => value ?? 0), Number.MIN_VALUE);
    for (const [at, path] of this.#paths.entries()) {
      path.setAttribute("d", pathOf(this.#values[at] ?? [], highest));
    }
  }
}

/**
 * An SVG path with the newest value on the right, and gaps for missing values.
 * @param {readonly (number | null)[]} values
 * @param {number} highest
 * @returns {string}
 */
function pathOf(values, highest) {
  const points = Math.max(POINTS_MIN, values.length);
  const from = points - values.length;
  let isDrawing = false;
  return values
    .map((value, at) => {
      const wasDrawing = isDrawing;
      isDrawing = value !== null;
      if (value === null) return "";
      const x = ((from + at) / (points - 1)) * WIDTH;
      const y = HEIGHT - 2 - (value / highest) * (HEIGHT - 4);
      return `${wasDrawing ? "L" : "M"}${x.toFixed(1)} ${y.toFixed(1)}${wasDrawing ? "" : "h0.1"}`;
    })
    .join("");
}

/**
 * A line that shows the current value of a gauge.
 * @param {string} name
 * @param {string} metric
 * @returns {Line}
 */
function level(name, metric) {
  return { name, read: ({ now }) => now.get(metric) ?? null };
}

/**
 * Cold values remain after `maxdisk` is set to 0.
 * @param {Reading} now
 * @returns {boolean}
 */
function isTiered(now) {
  return ["limit_bytes", "cold_keys"].some((name) => (now.get(`ferrite_tiering_${name}`) ?? 0) > 0);
}

/**
 * The share of key lookups that needed no disk read; null if there were none.
 * @param {Step} step
 * @returns {number | null}
 */
function hitRate({ before, now }) {
  const lookups = growth(before, now, "ferrite_keyspace_hits_total");
  const misses = growth(before, now, "ferrite_tiering_cache_misses_total");
  return lookups === 0 ? null : Math.max(0, 1 - misses / lookups);
}

/**
 * @param {Step} step
 * @param {string} name
 * @returns {number}
 */
function rate({ before, now, seconds }, name) {
  return growth(before, now, name) / seconds;
}

/**
 * @param {Step} step
 * @param {string} name
 * @param {number} part
 * @returns {number | null}
 */
function latency({ before, now }, name, part) {
  return quantile(before, now, { name, part });
}

/**
 * @param {number} seconds
 * @returns {string}
 */
function duration(seconds) {
  return seconds < 1 ? `${precise.format(seconds * 1000)} ms` : `${precise.format(seconds)} s`;
}
