/** MEMORY and its subcommands. */
import type { Argv } from "../../../../engine/resp/argv.ts";
import { parseInteger } from "../../../../engine/commands/arguments/integer.ts";
import { container, keyAt, read } from "../../../../engine/commands/builders.ts";
import { edge } from "../../edge-command.ts";
import type {
  ContainerCommand,
  EdgeCommand,
  ReadCommand,
} from "../../../../engine/commands/command.ts";
import { NOT_AN_INTEGER, SYNTAX_ERROR } from "../../../../engine/commands/error-texts.ts";
import { measuringCost } from "../../../../engine/commands/generic/costs.ts";
import { keyBytes } from "../../../../engine/commands/key-bytes.ts";
import { memoryFigures, percentOf } from "./memory-figures.ts";
import { doubleOf, replyValue } from "../../replies.ts";
import { helpCommand } from "../../../../engine/commands/registry/help.ts";
import type { ServerView } from "../../server-view.ts";
import { humanBytes } from "../human-bytes.ts";

/** The ratios at which a finding is reported. */
const NEARLY_FULL = 0.9;
const PEAK_FACTOR = 1.5;
const CLIENTS_PART = 0.25;
const IDLE_PART = 0.5;
/** Below this size, ratios are meaningless. */
const SMALL_BYTES = 64 * 1024 * 1024;

export function memoryReport(server: ServerView): string {
  const { used, peak, searchIndexes, process, clients } = memoryFigures(server);
  const { dataBytes, usedBytes } = server.replica.keyspace;
  const limit = server.dataLimitBytes();
  const found: string[] = [];
  // With tiering, the memory is meant to be nearly full.
  const { maxDiskBytes, isExhausted } = server.replica.tiering();
  const canMove = maxDiskBytes > 0 && !isExhausted;
  if (limit > 0 && !canMove && used > limit * NEARLY_FULL) {
    const users = searchIndexes === 0 ? "Keys" : "Keys and search indexes";
    found.push(
      `${users} use ${humanBytes(used)} of maxmemory (${humanBytes(limit)}). At the limit, the ` +
        "node evicts keys or rejects writes, depending on maxmemory-policy." +
        (maxDiskBytes > 0 ? " No more values can move to disk; see INFO tiering." : ""),
    );
  }
  if (process > SMALL_BYTES && clients > process * CLIENTS_PART) {
    found.push(
      `Client buffers use ${humanBytes(clients)}. CLIENT LIST shows the usage per client (qbuf, ` +
        "omem).",
    );
  }
  if (usedBytes > SMALL_BYTES && dataBytes < usedBytes * IDLE_PART) {
    found.push(
      `Keys use ${humanBytes(dataBytes)} of the ${humanBytes(usedBytes)} allocated for them, ` +
        "because many were deleted. New keys reuse the free space; a restart releases it.",
    );
  }
  if (peak > SMALL_BYTES && peak > used * PEAK_FACTOR) {
    found.push(
      `Memory usage peaked at ${humanBytes(peak)} and is now ${humanBytes(used)}. The operating ` +
        "system may still attribute the difference to this process.",
    );
  }
  if (found.length === 0) return "No memory problems were found on this node.\n";
  return found.map((text) => `- ${text}\n`).join("");
}

/**
 * MEMORY USAGE key [SAMPLES count]: the bytes of the entry, with its share of the index. A large collection is estimated
 * from a fixed number of its pages, so the count is validated and ignored.
 */
const memoryUsage: ReadCommand = read("memory|usage", "server", {
  summary: "Returns the memory usage of a key in bytes",
  differs:
    "returns the size in Ferrite's memory layout, which is an estimate for a large collection; " +
    "`SAMPLES` has no effect. Scripts get a size that is identical on all nodes",
  since: "4.0.0",
  flags: ["readonly"],
  keySpecs: [keyAt(2, "RO")],
  syntax: "key [SAMPLES count:integer]",
  cost: measuringCost(2),
  run(context) {
    const { argv, keyspace, nowMs, reply } = context;
    const problem = checkOptions(argv);
    if (problem !== null) return reply.error(problem);
    // Introspection counts neither as an access nor as a keyspace hit.
    const ref = keyspace.find(argv.buffer, argv.starts[2], argv.ends[2], nowMs);
    if (ref === 0) reply.nullBulk();
    else reply.integer(keyBytes(context, ref));
  },
});

/** Returns an error text or null. */
function checkOptions(argv: Argv): string | null {
  for (let index = 3; index < argv.count; index += 2) {
    if (!argv.isWord(index, "SAMPLES") || index + 1 === argv.count) return SYNTAX_ERROR;
    const count = parseInteger(argv.buffer, argv.starts[index + 1], argv.ends[index + 1]);
    if (count === null) return NOT_AN_INTEGER;
    if (count < 0) return SYNTAX_ERROR;
  }
  return null;
}

const memoryStats: EdgeCommand = edge("memory|stats", "server", {
  summary: "Returns a breakdown of memory usage",
  differs: "returns only the fields that apply to Ferrite; `INFO memory` has more",
  since: "4.0.0",
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run({ reply, server }) {
    const { used, peak, resident, process, dataset, clients } = memoryFigures(server);
    const keys = server.replica.keyspace.size;
    replyValue(reply, {
      "peak.allocated": peak,
      "total.allocated": used,
      "clients.normal": clients,
      "overhead.total": used - dataset,
      "keys.count": keys,
      "keys.bytes-per-key": keys === 0 ? 0 : Math.round(dataset / keys),
      "dataset.bytes": dataset,
      "fragmentation.bytes": resident - process,
      "dataset.percentage": doubleOf(percentOf(dataset, used)),
      "peak.percentage": doubleOf(percentOf(used, peak)),
      fragmentation: doubleOf(resident / process),
    });
  },
});

const memoryDoctor: EdgeCommand = edge("memory|doctor", "server", {
  summary: "Reports memory problems on this node",
  differs: "the report uses Ferrite's own wording; `FERRITE.DOCTOR` runs broader checks",
  complexity: "O(N) where N is the number of connections",
  since: "4.0.0",
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run({ reply, server }) {
    reply.verbatim("txt", memoryReport(server));
  },
});

const memoryMallocStats: EdgeCommand = edge("memory|malloc-stats", "server", {
  summary: "Returns memory allocation statistics",
  differs:
    "reports the sizes of the keyspace blocks and of the V8 heap, which holds everything else",
  complexity: "O(N) where N is the number of connections",
  since: "4.0.0",
  tips: ["nondeterministic_output", "request_policy:all_shards", "response_policy:special"],
  run({ reply, server }) {
    const { process, resident, clients } = memoryFigures(server);
    const { keyspace } = server.replica;
    const lines = [
      ["heap and buffers", process],
      ["resident", resident],
      ["blocks of keys and values", keyspace.usedBytes],
      ["of those in use", keyspace.dataBytes],
      ["requests and replies of clients", clients],
    ] as const;
    reply.verbatim("txt", lines.map(([name, bytes]) => `${name}: ${bytes}\n`).join(""));
  },
});

/** MEMORY PURGE: does nothing, because there is no allocator to purge. */
const memoryPurge: EdgeCommand = edge("memory|purge", "server", {
  summary: "Releases free memory to the operating system",
  differs: "has no effect; a node runs garbage collection automatically after two idle seconds",
  since: "4.0.0",
  tips: ["request_policy:all_shards", "response_policy:all_succeeded"],
  run: ({ reply }) => reply.ok(),
});

const memoryHelp: EdgeCommand = helpCommand("memory", { group: "server", since: "4.0.0" }, [
  "DOCTOR",
  "    Return memory problems reports.",
  "MALLOC-STATS",
  "    Return internal statistics report from the memory allocator.",
  "PURGE",
  "    Attempt to purge dirty pages for reclamation by the allocator.",
  "STATS",
  "    Return information about the memory usage of the server.",
  "USAGE <key> [SAMPLES <count>]",
  "    Return memory in bytes used by <key> and its value. Nested values are",
  "    sampled up to <count> times (default: 5, 0 means sample all).",
]);

export const memory: ContainerCommand = container("memory", "server", {
  summary: "A container for commands about memory",
  since: "4.0.0",
  subcommands: [memoryDoctor, memoryHelp, memoryMallocStats, memoryPurge, memoryStats, memoryUsage],
});
