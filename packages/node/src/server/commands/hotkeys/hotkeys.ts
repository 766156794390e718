/** HOTKEYS and its subcommands. */
import { LEVEL_0_3 } from "../../../engine/feature-level.ts";
import type { Reply } from "../../../engine/resp/reply.ts";
import type { SlotRanges } from "../../../engine/shards/slots.ts";
import {
  arg,
  block,
  container,
  multiple,
  optional,
  word,
} from "../../../engine/commands/builders.ts";
import { edge } from "../edge-command.ts";
import type { ContainerCommand, EdgeCommand } from "../../../engine/commands/command.ts";
import { replyHelp } from "../../../engine/commands/registry/help.ts";
import type { HotKey, HotKeysReport } from "../../../engine/commands/views/monitoring-view.ts";
import { ownSlots, parseStartOptions } from "./start-options.ts";

const FACTS = {
  complexity: "O(1)",
  since: "8.6.0",
  arity: 2,
  needsLevel: LEVEL_0_3,
  flags: ["admin", "noscript"],
  tips: ["request_policy:special"],
} as const;

/** HOTKEYS START METRICS count [CPU] [NET] [COUNT k] [DURATION seconds] [SAMPLE ratio] [SLOTS count slot [slot ...]] */
const hotkeysStart: EdgeCommand = edge("hotkeys|start", "server", {
  ...FACTS,
  summary: "Starts to measure the load on each key",
  differs:
    "each node measures the requests of its own clients. The time of a write excludes replication",
  arity: -2,
  arguments: [
    {
      ...block("metrics", arg("count", "integer"), optional(word("CPU")), optional(word("NET"))),
      token: "METRICS",
    },
    optional(arg("k", "integer", "COUNT")),
    optional(arg("seconds", "integer", "DURATION")),
    optional(arg("ratio", "integer", "SAMPLE")),
    optional({
      ...block("slots", arg("count", "integer"), multiple(arg("slot", "integer"))),
      token: "SLOTS",
    }),
  ],
  run({ argv, reply, server: { hotKeys, shards } }) {
    if (hotKeys.isActive) return reply.error("ERR hotkey tracking session already in progress");
    const options = parseStartOptions(argv, shards.slots);
    if (typeof options === "string") return reply.error(options);
    hotKeys.start(options);
    reply.ok();
  },
});

/** HOTKEYS STOP */
const hotkeysStop: EdgeCommand = edge("hotkeys|stop", "server", {
  ...FACTS,
  summary: "Stops measuring and keeps the results",
  run({ reply, server: { hotKeys } }) {
    if (!hotKeys.isActive) return reply.nullBulk();
    hotKeys.stop();
    reply.ok();
  },
});

/** HOTKEYS RESET */
const hotkeysReset: EdgeCommand = edge("hotkeys|reset", "server", {
  ...FACTS,
  summary: "Discards the results of a stopped measurement",
  run({ reply, server: { hotKeys } }) {
    if (hotKeys.isActive) {
      return reply.error("ERR hotkey tracking session in progress, stop tracking first");
    }
    hotKeys.reset();
    reply.ok();
  },
});

/** HOTKEYS GET */
const hotkeysGet: EdgeCommand = edge("hotkeys|get", "server", {
  ...FACTS,
  summary: "Returns the keys with the most execution time and network traffic",
  differs: "a key name is truncated after 1,024 bytes",
  complexity: "O(K) where K is the number of keys returned",
  tips: ["nondeterministic_output", "request_policy:special", "response_policy:special"],
  run({ reply, server: { hotKeys, shards } }) {
    const report = hotKeys.report();
    if (report === null) return reply.nullBulk();
    const slots = report.options.slots ?? ownSlots(shards.slots);
    const fields = fieldsOf(report, hotKeys.isActive, slots).filter(([, isShown]) => isShown);
    reply.array(1);
    reply.map(fields.length);
    for (const [name, , value] of fields) {
      reply.bulkText(name);
      if (typeof value === "number") reply.integer(Math.round(value));
      else value(reply);
    }
  },
});

type Field = readonly [name: string, isShown: boolean, value: number | ((reply: Reply) => void)];

function fieldsOf(report: HotKeysReport, isActive: boolean, slots: SlotRanges): readonly Field[] {
  const { options, all, selected, sampled } = report;
  const { tracksCpu, tracksNet, sampleRatio } = options;
  const hasSlots = options.slots !== null;
  const hasSampledSlots = hasSlots && sampleRatio > 1;
  return [
    ["tracking-active", true, Number(isActive)],
    ["sample-ratio", true, sampleRatio],
    ["selected-slots", true, (reply) => replySlots(reply, slots)],
    ["sampled-commands-selected-slots-us", hasSampledSlots, sampled.microseconds],
    ["all-commands-selected-slots-us", hasSlots, selected.microseconds],
    ["all-commands-all-slots-us", true, all.microseconds],
    ["net-bytes-sampled-commands-selected-slots", hasSampledSlots, sampled.bytes],
    ["net-bytes-all-commands-selected-slots", hasSlots, selected.bytes],
    ["net-bytes-all-commands-all-slots", true, all.bytes],
    ["collection-start-time-unix-ms", true, report.startedAtMs],
    ["collection-duration-ms", true, report.durationMs],
    ["total-cpu-time-user-ms", tracksCpu, report.cpuUserMs],
    ["total-cpu-time-sys-ms", tracksCpu, report.cpuSystemMs],
    ["total-net-bytes", tracksNet, report.keyBytes],
    ["by-cpu-time-us", tracksCpu, (reply) => replyKeys(reply, report.byCpu)],
    ["by-net-bytes", tracksNet, (reply) => replyKeys(reply, report.byNet)],
  ];
}

function replySlots(reply: Reply, slots: SlotRanges): void {
  reply.array(slots.length);
  for (const [first, last] of slots) {
    reply.array(first === last ? 1 : 2);
    reply.integer(first);
    if (first !== last) reply.integer(last);
  }
}

function replyKeys(reply: Reply, keys: readonly HotKey[]): void {
  reply.array(2 * keys.length);
  for (const { name, weight } of keys) {
    reply.bulk(name);
    reply.integer(Math.round(weight));
  }
}

const LINES: readonly string[] = [
  "START METRICS <count> [CPU] [NET] [COUNT <k>] [DURATION <seconds>] [SAMPLE <ratio>] [SLOTS <count> <slot> ...]",
  "    Start to measure the execution time (CPU) or network bytes (NET) of each key.",
  "    * COUNT: report the top <k> keys, at most 64 (default: 10).",
  "    * DURATION: stop after this time (default: run until STOP).",
  "    * SAMPLE: count one request in <ratio> (default: 1).",
  "    * SLOTS: count only keys of these slots, in a sharded cluster (default: all).",
  "STOP",
  "    Stop measuring and keep the results.",
  "GET",
  "    Return the results so far.",
  "RESET",
  "    Discard the results. The measurement must have stopped.",
];

/** HOTKEYS HELP */
const hotkeysHelp: EdgeCommand = edge("hotkeys|help", "server", {
  ...FACTS,
  summary: "Returns help text for the subcommands",
  since: "8.6.1",
  flags: ["loading", "stale"],
  tips: [],
  run: (context) => replyHelp(context, "HOTKEYS", LINES),
});

/** HOTKEYS GET | HELP | RESET | START | STOP */
export const hotkeys: ContainerCommand = container("hotkeys", "server", {
  summary: "A container for commands that find the most used keys",
  complexity: "Depends on the subcommand",
  since: "8.6.0",
  arity: -2,
  needsLevel: LEVEL_0_3,
  subcommands: [hotkeysGet, hotkeysHelp, hotkeysReset, hotkeysStart, hotkeysStop],
});
