/** Estimates the memory of each prefix from a sample of every shard's keys, and checks the estimate against the shard's total. */
import { useState } from "preact/hooks";
import { literalPattern, nameText } from "./bytes-text.ts";
import { errorOf, numberOf, pairsOf, QUIETLY, Reader } from "./data-api.ts";
import { Form, Select, Table } from "./elements.tsx";
import { bytes, clock, sum, whole } from "./formats.ts";
import { DATABASES, startScans, type KeyScan } from "./key-scan.ts";
import { Result, useLoad } from "./loading.tsx";
import { NodeError, type Session } from "./node-api.ts";
import { navigate } from "./route.ts";

const PREFIXES_MAX = 50;
const SCAN_COUNT = 500;
/** A sample grows to this many keys while it does not account for the memory in use. */
const GROWN_SAMPLE_KEYS_MAX = 200_000;
/** It accounts for the memory if it is within this share, after allowing for the key index and the expiry table. */
const TOLERANCE = 0.1;
const OVERHEAD_BYTES_PER_KEY = 48;
const SIZES = [
  [2000, "2,000 keys"],
  [20_000, "20,000 keys"],
  [Infinity, "All keys"],
] as const;
const LEVELS = [
  [1, "1 level"],
  [2, "2 levels"],
  [3, "3 levels"],
] as const;

type Choice = { size: number; levels: number; database: number };
type Sample = Awaited<ReturnType<typeof sample>>;

export function MemoryView({ session }: { session: Session }) {
  const [choice, setChoice] = useState<Choice>({ size: 2000, levels: 1, database: 0 });
  const [progress, setProgress] = useState(0);
  const load = useLoad(
    async (signal) => {
      setProgress(0);
      const scans = await startScans(choice.database, [], SCAN_COUNT);
      const onKeys = (count: number) => setProgress((before) => before + count);
      return report(
        await Promise.all(scans.map((scan) => sample(scan, choice, scans.length, signal, onKeys))),
        choice,
      );
    },
    [choice],
  );
  const select = (
    label: string,
    name: keyof Choice,
    options: readonly (readonly [number, string])[],
  ) => (
    <Select
      label={label}
      options={options}
      value={choice[name]}
      onChange={(value) => setChoice({ ...choice, [name]: value })}
    />
  );
  return (
    <>
      <Form onSubmit={load.reload}>
        {select("Sample size", "size", SIZES)}
        {select("Prefix length", "levels", LEVELS)}
        {session.shards.length === 0 && select("Database", "database", DATABASES)}
        <button>Sample</button>
      </Form>
      {load.isLoading ? (
        <p class="note">Sampling… {whole.format(progress)} keys</p>
      ) : (
        <Result of={load}>{(view) => view}</Result>
      )}
    </>
  );
}

/** SCAN returns keys in the order of their hashes, so its first keys are a random sample. */
async function sample(
  scan: KeyScan,
  { size, levels }: Choice,
  shardCount: number,
  signal: AbortSignal,
  onKeys: (count: number) => void,
) {
  const { replies } = await new Reader(scan.target).inspect(
    [["DBSIZE"], ["MEMORY", "STATS"]],
    QUIETLY,
  );
  const keyCount = numberOf(replies[0]);
  const usedBytes = numberOf(new Map(pairsOf(replies[1])).get("dataset.bytes"));
  const groups = new Map<string, { sampled: number; memory: number }>();
  const failures = { count: 0, error: "" };
  let sampled = 0;
  let memory = 0;
  // A few large keys can hold most of the data. The estimate is too low without them, and too high with one of them.
  const isPlausible = () => {
    if (keyCount === null || usedBytes === null || failures.count > 0) return true;
    const gap = usedBytes - (memory * keyCount) / sampled;
    return (
      gap >= -TOLERANCE * usedBytes &&
      gap <= TOLERANCE * usedBytes + OVERHEAD_BYTES_PER_KEY * keyCount
    );
  };
  while (!scan.isDone && !signal.aborted) {
    if (sampled * shardCount >= (isPlausible() ? size : Math.max(size, GROWN_SAMPLE_KEYS_MAX)))
      break;
    const page = await scan.next((key) => [
      ["MEMORY", "USAGE", key],
      ["KEYINFO", key],
    ]);
    for (const {
      key,
      replies: [reply, info],
    } of page) {
      const error = errorOf(reply);
      if (error !== null) Object.assign(failures, { count: failures.count + 1, error });
      if (typeof reply !== "string") continue;
      const prefix = key
        .split(":", levels + 1)
        .slice(0, -1)
        .map((part) => `${part}:`)
        .join("");
      const group = groups.get(prefix) ?? { sampled: 0, memory: 0 };
      // MEMORY USAGE reports what a cold value would take in memory.
      const own =
        new Map(pairsOf(info)).get("hot_cache_status") === "cold" ? key.length : Number(reply);
      groups.set(prefix, { sampled: group.sampled + 1, memory: group.memory + own });
      memory += own;
    }
    sampled += page.length;
    if (!signal.aborted) onKeys(page.length);
  }
  const total = scan.isDone ? sampled : keyCount;
  return { groups, failures, sampled, total, usedBytes, weight: (total ?? sampled) / sampled };
}

function report(samples: Sample[], { database }: Choice) {
  const parts = samples.flatMap(({ groups, weight }) =>
    Array.from(groups, ([prefix, group]) => ({ prefix, weight, ...group })),
  );
  const failed = sum(samples.map(({ failures }) => failures.count));
  const error = samples.find(({ failures }) => failures.count > 0)?.failures.error;
  if (parts.length === 0 && error)
    throw new NodeError(403, `MEMORY USAGE failed for every sampled key: ${error}`);
  const groups = Array.from(
    Map.groupBy(parts, ({ prefix }) => prefix),
    ([prefix, own]) => ({
      prefix,
      sampled: sum(own.map(({ sampled }) => sampled)),
      count: sum(own.map(({ sampled, weight }) => sampled * weight)),
      memory: sum(own.map(({ memory, weight }) => memory * weight)),
    }),
  ).sort((one, other) => other.memory - one.memory);
  const estimate = sum(groups.map(({ memory }) => memory));
  const used = sum(samples.map(({ usedBytes }) => usedBytes ?? Number.NaN));
  const unexplained = used - estimate;
  const share = (memory: number) => memory / (unexplained > 0 ? used : estimate);
  const bar = (memory: number) => (
    <span class="share">
      <progress value={share(memory)} aria-hidden="true" />
      {whole.format(100 * share(memory))}%
    </span>
  );
  // `nameText` doubles backslashes itself.
  const browse = (prefix: string) => {
    const search = `${nameText(prefix).replaceAll(/[*?[\]]/g, literalPattern)}*`;
    navigate({ tab: "keys", search, database: String(database), type: undefined, key: undefined });
  };
  const rows = groups.slice(0, PREFIXES_MAX).map(({ prefix, sampled, count, memory }) => [
    prefix === "" ? (
      <em>no prefix</em>
    ) : (
      <button type="button" class="link data" onClick={() => browse(prefix)}>
        {nameText(prefix)}
      </button>
    ),
    bar(memory),
    bytes(memory),
    whole.format(count),
    whole.format(sampled),
  ]);
  const hasRest = unexplained > 0 && rows.length > 0;
  if (hasRest) rows.push([<em>unexplained</em>, bar(unexplained), bytes(unexplained), "–", "–"]);
  const total = sum(samples.map((each) => each.total ?? Number.NaN));
  const sampled = sum(samples.map((each) => each.sampled));
  const notes = [
    Number.isNaN(total)
      ? `The figures cover only a sample of ${whole.format(sampled)} keys, because this user may not run DBSIZE.`
      : total === sampled
        ? `All ${whole.format(sampled)} keys were measured.`
        : `Estimated from ${whole.format(sampled)} of ${whole.format(total)} keys.`,
    Number.isNaN(used)
      ? "This user may not run MEMORY STATS, so it is unknown how much memory the figures miss."
      : `The figures add up to ${bytes(estimate)}, and the keyspace uses ${bytes(used)}.`,
    hasRest &&
      `The rest belongs to the key index, other databases${total === sampled ? "" : ", large keys outside the sample"} and spare capacity.`,
    failed > 0 && `${whole.format(failed)} keys are left out: ${error}.`,
    groups.length > PREFIXES_MAX &&
      `The largest ${PREFIXES_MAX} of ${whole.format(groups.length)} prefixes are shown.`,
    `Values on disk are not counted. Measured at ${clock(Date.now())}.`,
  ];
  const columns = ["Prefix", "Share", "#Memory", "#Keys", "#Sampled"];
  return (
    <>
      <Table label="Memory by prefix" columns={columns} rows={rows} empty="There are no keys." />
      <p class="note">{notes.filter(Boolean).join(" ")}</p>
    </>
  );
}
