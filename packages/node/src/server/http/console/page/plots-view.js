import { element } from "./elements.js";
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

const whole = new Intl.NumberFormat("en", { maximumFractionDigits: 0 });
const precise = new Intl.NumberFormat("en", { maximumSignificantDigits: 2 });

/**
 * @typedef {object} Line
 * @property {string} name
 * @property {(step: Step) => number | null} read
 */

/** @type {readonly { title: string, format: (value: number) => string, lines: readonly Line[] }[]} */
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
    lines: [{ name: "", read: ({ now }) => now.get("ferrite_keyspace_used_bytes") ?? null }],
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

  /** @param {typeof PLOTS[number]} plot */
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

/**
 * @param {number} value
 * @returns {string}
 */
function bytes(value) {
  const units = ["B", "KiB", "MiB", "GiB"];
  const power = Math.min(units.length - 1, Math.floor(Math.log2(Math.max(1, value)) / 10));
  const scaled = value / 1024 ** power;
  return `${scaled < 10 ? precise.format(scaled) : whole.format(scaled)} ${units[power]}`;
}
