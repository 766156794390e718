/** HOTKEYS and its subcommands. */
import { LEVEL_0_3 } from "../../engine/feature-level.ts";
import { presentsCluster } from "./presentation.ts";
import { joinSlots, SLOT_COUNT, SLOT_LAST, type SlotRanges } from "../../engine/shards/slots.ts";
import { container } from "../../engine/commands/builders.ts";
import { edge } from "./edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../engine/commands/command.ts";
import type { HotKeysReport, HotKey, HotKeysOptions } from "../monitoring/hot-keys.ts";
import type { Argv } from "../../engine/resp/argv.ts";
import { SlotState, type SlotOwnership } from "../../engine/shards/shard-state.ts";
import { parseSmallInteger } from "../../engine/commands/arguments/integer.ts";
import { replyValue, type ReplyValue } from "./replies.ts";
import { helpCommand } from "../../engine/commands/registry/help.ts";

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

/** Returns the options of HOTKEYS START, or the error of Redis 8.6. `ownership` is null on a standalone port. */
function parseStartOptions(argv: Argv, ownership: SlotOwnership | null): HotKeysOptions | string {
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
    if (ownership === null) return "ERR SLOTS parameter cannot be used in non-cluster mode";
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
function ownSlots(ownership: SlotOwnership): SlotRanges {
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

const FACTS = {
  complexity: "O(1)",
  since: "8.6.0",
  arity: 2,
  needsLevel: LEVEL_0_3,
  flags: ["admin", "noscript"],
  tips: ["request_policy:special"],
} as const;

const hotkeysStart: EdgeCommand = edge("hotkeys|start", "server", {
  ...FACTS,
  summary: "Starts to measure the load on each key",
  differs:
    "each node measures the requests of its own clients. The time of a write excludes replication",
  arity: -2,
  syntax:
    "METRICS <metrics: count:integer [CPU] [NET]> [COUNT k:integer] " +
    "[DURATION seconds:integer] [SAMPLE ratio:integer] [SLOTS <slots: count:integer " +
    "slot:integer...>]",
  run({ argv, reply, server, client }) {
    const { hotKeys } = server.watch;
    if (hotKeys.isActive) return reply.error("ERR hotkey tracking session already in progress");
    const isCluster = presentsCluster({ server, client });
    const options = parseStartOptions(argv, isCluster ? server.shards.slots : null);
    if (typeof options === "string") return reply.error(options);
    hotKeys.start(options);
    reply.ok();
  },
});

const hotkeysStop: EdgeCommand = edge("hotkeys|stop", "server", {
  ...FACTS,
  summary: "Stops measuring and keeps the results",
  run({ reply, server }) {
    const { hotKeys } = server.watch;
    if (!hotKeys.isActive) return reply.nullBulk();
    hotKeys.stop();
    reply.ok();
  },
});

const hotkeysReset: EdgeCommand = edge("hotkeys|reset", "server", {
  ...FACTS,
  summary: "Discards the results of a stopped measurement",
  run({ reply, server }) {
    const { hotKeys } = server.watch;
    if (hotKeys.isActive) {
      return reply.error("ERR hotkey tracking session in progress, stop tracking first");
    }
    hotKeys.reset();
    reply.ok();
  },
});

const hotkeysGet: EdgeCommand = edge("hotkeys|get", "server", {
  ...FACTS,
  summary: "Returns the keys with the most execution time and network traffic",
  differs: "a key name is truncated after 1,024 bytes",
  complexity: "O(K) where K is the number of keys returned",
  tips: ["nondeterministic_output", "request_policy:special", "response_policy:special"],
  skipsAudit: true,
  run({ reply, server }) {
    const { hotKeys } = server.watch;
    const report = hotKeys.report();
    if (report === null) return reply.nullBulk();
    const slots = report.options.slots ?? ownSlots(server.shards.slots);
    replyValue(reply, [fieldsOf(report, hotKeys.isActive, slots)]);
  },
});

function fieldsOf(report: HotKeysReport, isActive: boolean, slots: SlotRanges): ReplyValue {
  const { options, all, selected, sampled } = report;
  const { tracksCpu, tracksNet, sampleRatio } = options;
  const hasSlots = options.slots !== null;
  const hasSampledSlots = hasSlots && sampleRatio > 1;
  const figure = (value: number, isShown = true): number | undefined =>
    isShown ? Math.round(value) : undefined;
  const keys = (top: readonly HotKey[]): ReplyValue =>
    top.flatMap(({ name, weight }) => [name, Math.round(weight)]);
  return {
    "tracking-active": Number(isActive),
    "sample-ratio": sampleRatio,
    "selected-slots": slots.map(([first, last]) => (first === last ? [first] : [first, last])),
    "sampled-commands-selected-slots-us": figure(sampled.microseconds, hasSampledSlots),
    "all-commands-selected-slots-us": figure(selected.microseconds, hasSlots),
    "all-commands-all-slots-us": figure(all.microseconds),
    "net-bytes-sampled-commands-selected-slots": figure(sampled.bytes, hasSampledSlots),
    "net-bytes-all-commands-selected-slots": figure(selected.bytes, hasSlots),
    "net-bytes-all-commands-all-slots": figure(all.bytes),
    "collection-start-time-unix-ms": figure(report.startedAtMs),
    "collection-duration-ms": figure(report.durationMs),
    "total-cpu-time-user-ms": figure(report.cpuUserMs, tracksCpu),
    "total-cpu-time-sys-ms": figure(report.cpuSystemMs, tracksCpu),
    "total-net-bytes": figure(report.keyBytes, tracksNet),
    "by-cpu-time-us": tracksCpu ? keys(report.byCpu) : undefined,
    "by-net-bytes": tracksNet ? keys(report.byNet) : undefined,
  };
}

const hotkeysHelp: EdgeCommand = helpCommand(
  "hotkeys",
  { group: "server", since: "8.6.1", needsLevel: LEVEL_0_3 },
  [
    "START METRICS <count> [CPU] [NET] [COUNT <k>] [DURATION <seconds>] [SAMPLE <ratio>] [SLOTS <count> <slot> ...]",
    "    Start to measure the execution time (CPU) or network bytes (NET) of each key.",
    "    * COUNT: report the top <k> keys, at most 64 (default: 10).",
    "    * DURATION: stop after this time (default: run until STOP).",
    "    * SAMPLE: count one request in <ratio> (default: 1).",
    "    * SLOTS: count only keys of these slots, in cluster mode (default: all).",
    "STOP",
    "    Stop measuring and keep the results.",
    "GET",
    "    Return the results so far.",
    "RESET",
    "    Discard the results. The measurement must have stopped.",
  ],
);

export const hotkeys: ContainerCommand = container("hotkeys", "server", {
  summary: "A container for commands that find the most used keys",
  since: "8.6.0",
  arity: -2,
  needsLevel: LEVEL_0_3,
  subcommands: [hotkeysGet, hotkeysHelp, hotkeysReset, hotkeysStart, hotkeysStop],
});
