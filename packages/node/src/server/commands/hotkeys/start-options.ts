/** Parses the arguments of HOTKEYS START, with the errors of Redis 8.6. */
import type { Argv } from "../../../engine/resp/argv.ts";
import { SlotState, type SlotOwnership } from "../../../engine/shards/shard-state.ts";
import { joinSlots, SLOT_COUNT, SLOT_LAST, type SlotRanges } from "../../../engine/shards/slots.ts";
import { parseSmallInteger } from "../../../engine/commands/arguments/integer.ts";
import type { HotKeysOptions } from "../../../engine/commands/views/monitoring-view.ts";

const METRICS = ["CPU", "NET"] as const;
const FIRST_METRIC = 4;
const COUNT_DEFAULT = 10;
const COUNT_MAX = 64;
const DURATION_SECONDS_MAX = 1_000_000;
const SAMPLE_RATIO_MAX = 2 ** 31 - 1;

/** The options that take a positive integer. */
const NUMBERS = [
  { word: "COUNT", max: COUNT_MAX, error: `ERR COUNT must be between 1 and ${COUNT_MAX}` },
  {
    word: "DURATION",
    max: DURATION_SECONDS_MAX,
    error: `ERR DURATION must be between 1 and ${DURATION_SECONDS_MAX}`,
  },
  { word: "SAMPLE", max: SAMPLE_RATIO_MAX, error: "ERR SAMPLE ratio must be positive" },
] as const;

/** Returns the options or an error. */
export function parseStartOptions(argv: Argv, ownership: SlotOwnership): HotKeysOptions | string {
  if (argv.count < FIRST_METRIC || !argv.isWord(2, "METRICS")) {
    return "ERR METRICS parameter is required";
  }
  const metricCount = integerAt(argv, 3, 1, METRICS.length);
  if (metricCount === null) return `ERR METRICS count must be > 0 and <= ${METRICS.length}`;
  const metrics = parseMetrics(argv, FIRST_METRIC + metricCount);
  if (typeof metrics === "string") return metrics;
  const numbers = { COUNT: COUNT_DEFAULT, DURATION: Infinity, SAMPLE: 1 };
  let slots: readonly number[] | null = null;
  for (let at = FIRST_METRIC + metricCount; at < argv.count; at += 2) {
    if (at + 1 === argv.count) return "ERR syntax error";
    const option = NUMBERS.find(({ word }) => argv.isWord(at, word));
    if (option !== undefined) {
      const value = integerAt(argv, at + 1, 1, option.max);
      if (value === null) return option.error;
      numbers[option.word] = value;
      continue;
    }
    if (!argv.isWord(at, "SLOTS")) return "ERR syntax error";
    if (!ownership.isSharded) return "ERR SLOTS parameter cannot be used in non-cluster mode";
    if (slots !== null) return "ERR SLOTS parameter already specified";
    const parsed = parseSlots(argv, at + 1, ownership);
    if (typeof parsed === "string") return parsed;
    slots = parsed;
    at += slots.length;
  }
  return {
    tracksCpu: metrics.includes("CPU"),
    tracksNet: metrics.includes("NET"),
    count: numbers.COUNT,
    durationMs: numbers.DURATION * 1000,
    sampleRatio: numbers.SAMPLE,
    slots: slots === null ? null : rangesOf(slots),
  };
}

/** The slots of this node's shard, which are all slots in a cluster without shards. */
export function ownSlots(ownership: SlotOwnership): SlotRanges {
  const all = Array.from({ length: SLOT_COUNT }, (_, slot) => slot);
  return rangesOf(all.filter((slot) => owns(ownership, slot)));
}

/** As in Redis, an unknown metric is ignored if another one is valid. */
function parseMetrics(argv: Argv, end: number): readonly string[] | string {
  const metrics: string[] = [];
  for (let at = FIRST_METRIC; at < Math.min(end, argv.count); at++) {
    const metric = METRICS.find((word) => argv.isWord(at, word));
    if (metric === undefined) continue;
    if (metrics.includes(metric)) return `ERR METRICS ${metric} defined more than once!`;
    metrics.push(metric);
  }
  if (end > argv.count) return "ERR METRICS count does not match number of metric types provided";
  return metrics.length > 0 ? metrics : "ERR METRICS no valid metrics passed. Supported: CPU|NET";
}

function parseSlots(argv: Argv, countAt: number, ownership: SlotOwnership): number[] | string {
  const count = integerAt(argv, countAt, 1, SLOT_COUNT);
  if (count === null) return `ERR SLOTS count must be between 1 and ${SLOT_COUNT}`;
  if (countAt + count >= argv.count) return "ERR not enough slot numbers provided";
  const slots = new Set<number>();
  for (let at = countAt + 1; at <= countAt + count; at++) {
    const slot = integerAt(argv, at, 0, SLOT_LAST);
    if (slot === null) return "ERR Invalid or out of range slot";
    if (!owns(ownership, slot)) return `ERR slot ${slot} not handled by this node`;
    if (slots.has(slot)) return "ERR duplicate slot number";
    slots.add(slot);
  }
  return [...slots];
}

function owns(ownership: SlotOwnership, slot: number): boolean {
  return ownership.stateOf(slot) <= SlotState.Frozen;
}

function rangesOf(slots: readonly number[]): SlotRanges {
  return joinSlots(slots.map((slot) => [slot, slot]));
}

function integerAt(argv: Argv, index: number, min: number, max: number): number | null {
  const value = parseSmallInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  return value >= min && value <= max ? value : null;
}
