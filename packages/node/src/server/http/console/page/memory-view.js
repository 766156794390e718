/** Estimates the memory of each prefix from a sample of every shard's keys. */
import { literalPattern, nameText } from "./bytes-text.js";
import { attempt, inspect, numberOf, problemLine } from "./data-api.js";
import { button, element, select, table, toolbar } from "./elements.js";
import { bytes, whole } from "./formats.js";
import { databaseSelect, startScans } from "./key-scan.js";
import { NodeError } from "./node-api.js";

const PREFIXES_MAX = 50;
const COLUMNS = [
  { title: "Prefix" },
  { title: "Share" },
  { title: "Memory", isNumber: true },
  { title: "Keys", isNumber: true },
  { title: "Sampled", isNumber: true },
];

/**
 * @param {import("./node-api.js").Session} session
 * @param {(pattern: string, database: number) => void} browse
 */
export function memoryView(session, browse) {
  const database = databaseSelect(session);
  const size = select(
    "Sample size",
    [2000, 20_000].map((count) => [count, `${whole.format(count)} keys`]),
  );
  const levels = select(
    "Prefix length",
    [1, 2, 3].map((count) => [count, count === 1 ? "1 level" : `${count} levels`]),
  );
  const problem = problemLine();
  const result = element("div", {});
  let runCount = 0;
  const run = () => {
    const own = ++runCount;
    const chosen = Number(database.value);
    result.replaceChildren(element("p", { class: "note" }, "Sampling…"));
    attempt(problem, async () => {
      /** @type {HTMLElement[]} */
      let parts = [];
      try {
        const scans = await startScans(chosen, []);
        const wanted = Number(size.value) / scans.length;
        const samples = await Promise.all(
          scans.map((scan) => sample(scan, wanted, () => own === runCount)),
        );
        parts = report(samples, Number(levels.value), (pattern) => browse(pattern, chosen));
      } finally {
        if (own === runCount) result.replaceChildren(...parts);
      }
    });
  };
  return {
    root: element("div", {}, toolbar("Sample", run, size, levels, database), problem, result),
    onShow: () => void (runCount === 0 && run()),
  };
}

/**
 * SCAN returns keys in the order of their hashes, so its first keys are a random sample.
 * @param {import("./key-scan.js").KeyScan} scan
 * @param {number} wanted
 * @param {() => boolean} isWanted
 */
async function sample(scan, wanted, isWanted) {
  /** @type {Map<string, any>} */
  const sizes = new Map();
  while (!scan.isDone && sizes.size < wanted && isWanted()) {
    const page = await scan.next((key) => [["MEMORY", "USAGE", key]]);
    for (const { key, replies } of page) sizes.set(key, replies[0]);
  }
  const { replies } = await inspect(scan.target, [["DBSIZE"]], { skip_denied: true });
  const total = scan.isDone ? sizes.size : numberOf(replies[0]);
  return { sizes, total };
}

/**
 * @param {readonly Awaited<ReturnType<typeof sample>>[]} samples
 * @param {number} levels
 * @param {(pattern: string) => void} browse
 */
function report(samples, levels, browse) {
  const all = samples.flatMap(({ sizes, total }) =>
    Array.from(sizes, ([key, reply]) => ({
      key,
      reply,
      weight: (total ?? sizes.size) / sizes.size,
    })),
  );
  const measured = all.filter(({ reply }) => typeof reply === "string");
  const failed = all.filter(({ reply }) => reply?.error !== undefined);
  if (measured.length === 0 && failed.length > 0) {
    throw new NodeError(403, `MEMORY USAGE failed for every sampled key: ${failed[0].reply.error}`);
  }
  const byPrefix = Map.groupBy(measured, ({ key }) =>
    key
      .split(":", levels + 1)
      .slice(0, -1)
      .map((part) => `${part}:`)
      .join(""),
  );
  const groups = Array.from(byPrefix, ([prefix, keys]) => ({
    prefix,
    sampled: keys.length,
    count: sum(keys.map(({ weight }) => weight)),
    memory: sum(keys.map(({ reply, weight }) => Number(reply) * weight)),
  })).sort((one, other) => other.memory - one.memory);
  const memoryTotal = sum(groups.map(({ memory }) => memory));
  const rows = groups
    .slice(0, PREFIXES_MAX)
    .map(({ prefix, sampled, count, memory }) => [
      prefix === ""
        ? element("em", {}, "no prefix")
        : button(nameText(prefix), () => browse(patternOf(prefix)), { class: "link data" }),
      element(
        "span",
        { class: "share" },
        element("progress", { value: memory, max: memoryTotal, "aria-hidden": "true" }),
        `${whole.format((100 * memory) / memoryTotal)}%`,
      ),
      bytes(memory),
      whole.format(count),
      whole.format(sampled),
    ]);
  const total = sum(samples.map((each) => each.total ?? Number.NaN));
  const sampled = whole.format(all.length);
  const notes = [
    Number.isNaN(total)
      ? `The figures cover only a sample of ${sampled} keys, because this user may not run DBSIZE.`
      : total === all.length
        ? `All ${sampled} keys were measured.`
        : `Estimated from ${sampled} of ${whole.format(total)} keys. A sample can miss a few very large keys.`,
    failed.length === 0
      ? ""
      : `${whole.format(failed.length)} of them are left out: ${failed[0].reply.error}.`,
    groups.length > rows.length
      ? `The largest ${rows.length} of ${whole.format(groups.length)} prefixes are shown.`
      : "",
    "Values on disk are not counted.",
  ];
  return [
    table({ label: "Memory by prefix", columns: COLUMNS, rows, empty: "There are no keys." }),
    element("p", { class: "note" }, notes.filter(Boolean).join(" ")),
  ];
}

/**
 * The text of a search for a prefix. `nameText` doubles backslashes itself.
 * @param {string} prefix
 */
function patternOf(prefix) {
  return `${nameText(prefix).replaceAll(/[*?[\]]/g, literalPattern)}*`;
}

/** @param {readonly number[]} numbers */
function sum(numbers) {
  return numbers.reduce((total, number) => total + number, 0);
}
