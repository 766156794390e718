/** The slow log and the hot keys. Each node has its own. */
import { nameText } from "./bytes-text.js";
import { attempt, pairsOf, problemLine, read, startOf } from "./data-api.js";
import { button, element, select, table, toolbar } from "./elements.js";
import { bytes, time, whole } from "./formats.js";

/** @typedef {import("./node-api.js").Session} Session */

const SLOW_ENTRIES_MAX = 128;
const HOT_KEYS_MAX = 20;
/** Each HOTKEYS GET is an administrative command, which the audit log records. */
const POLL_MS = 5000;
const SLOW_COLUMNS = [
  { title: "Time" },
  { title: "Duration", isNumber: true },
  { title: "Command" },
  { title: "Client" },
];
/** Loading a view leaves no denial in the logs. */
const QUIETLY = { skip_denied: true };

/** @param {Session} session */
export function slowLogView({ node }) {
  const problem = problemLine();
  const result = element("div", {});
  const load = () =>
    attempt(problem, async () => {
      /** @type {any[][]} */
      const entries = startOf(
        await read({}, ["SLOWLOG", "GET", String(SLOW_ENTRIES_MAX)], QUIETLY),
      );
      const rows = entries.map(([, seconds, microseconds, words, address, name]) => [
        element("span", { class: "state" }, time.format(new Date(1000 * Number(seconds)))),
        duration(Number(microseconds)),
        data(words.map((/** @type {any} */ word) => quoted(nameText(startOf(word)))).join(" ")),
        element(
          "span",
          { class: "state" },
          name === "" ? null : data(`${nameText(startOf(name))} `),
          element("small", {}, address),
        ),
      ]);
      result.replaceChildren(
        table({
          label: "Slow commands",
          columns: SLOW_COLUMNS,
          rows,
          empty: "The slow log is empty.",
        }),
      );
    });
  const note = element(
    "span",
    { class: "note" },
    `Commands that took longer than slowlog-log-slower-than on ${node}, newest first.`,
  );
  return {
    root: element("div", {}, toolbar("Refresh", load, note), problem, result),
    onShow: load,
  };
}

/** @param {Session} session */
export function hotKeysView({ node }) {
  const seconds = select(
    "Duration",
    [10, 60, 600].map((count) => [count, `For ${count} seconds`]),
  );
  const problem = problemLine();
  const result = element("div", { class: "value" });
  /** @type {ReturnType<typeof setTimeout> | undefined} */
  let timer;
  const load = async () => {
    const reply = await read({}, ["HOTKEYS", "GET"], QUIETLY);
    const facts = new Map(pairsOf(reply?.[0]));
    const isActive = facts.get("tracking-active") === "1";
    stop.hidden = !isActive;
    for (const control of [seconds, form.lastElementChild])
      control?.toggleAttribute("hidden", isActive);
    result.replaceChildren(...hotKeysReport(facts, isActive));
    clearTimeout(timer);
    // A view that is hidden or removed has no offset parent.
    if (isActive)
      timer = setTimeout(() => root.offsetParent !== null && attempt(problem, load), POLL_MS);
  };
  const run = (/** @type {string[]} */ ...words) =>
    attempt(problem, () => read({}, ["HOTKEYS", ...words]).then(load));
  const start = () =>
    run(
      "START",
      "METRICS",
      "2",
      "CPU",
      "NET",
      "COUNT",
      String(HOT_KEYS_MAX),
      "DURATION",
      seconds.value,
    );
  const stop = button("Stop", () => run("STOP"), { hidden: true });
  const note = element(
    "span",
    { class: "note" },
    `The keys that cost ${node} the most CPU time and network traffic.`,
  );
  const form = toolbar("Start tracking", start, note, seconds, stop);
  const root = element("div", {}, form, problem, result);
  return { root, onShow: () => attempt(problem, load) };
}

/**
 * @param {Map<string, any>} facts the reply of HOTKEYS GET
 * @param {boolean} isActive
 */
function hotKeysReport(facts, isActive) {
  if (facts.size === 0) return [element("p", { class: "empty" }, "No keys have been tracked yet.")];
  /** @type {(name: string, title: string, format: (value: number) => string) => HTMLElement} */
  const ranking = (name, title, format) =>
    table({
      label: `Keys by ${title}`,
      columns: [{ title: "Key" }, { title, isNumber: true }],
      rows: pairsOf(facts.get(name)).map(([key, value]) => [
        data(nameText(startOf(key))),
        format(Number(value)),
      ]),
      empty: `${title}: no keys.`,
    });
  const since = time.format(new Date(Number(facts.get("collection-start-time-unix-ms"))));
  const lasted = whole.format(Number(facts.get("collection-duration-ms")) / 1000);
  return [
    element(
      "div",
      { class: "rankings" },
      ranking("by-cpu-time-us", "CPU time", duration),
      ranking("by-net-bytes", "Network traffic", bytes),
    ),
    element(
      "p",
      { class: "note" },
      `${isActive ? "Tracking" : "Tracked"} for ${lasted} s from ${since}.`,
    ),
  ];
}

/** @param {string} word */
function quoted(word) {
  return word.includes(" ") ? `"${word.replaceAll('"', '\\"')}"` : word;
}

/** @param {number} microseconds */
function duration(microseconds) {
  return microseconds < 10_000
    ? `${whole.format(microseconds)} µs`
    : `${whole.format(microseconds / 1000)} ms`;
}

/** @param {string} text */
function data(text) {
  return element("bdi", { class: "data" }, text);
}
