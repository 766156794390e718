/** What the machine gives a node: memory, open files, a clock. */
import { getHeapStatistics } from "node:v8";
import type { CheckResult } from "../../engine/commands/views/checkup-view.ts";
import { memoryLimit, type MemoryLimit } from "../../platform/os/memory-limit.ts";
import { OPEN_FILES_RESERVED, openFilesCount, openFilesMax } from "../../platform/os/open-files.ts";
import { CLOCK_OFFSET_MS_MAX } from "../../cluster/replica/majority-clock.ts";
import { redisCli, toSet, type CheckedNode } from "./checked-node.ts";
import { error, good, sizeText, timeText, unknown, warning } from "./results.ts";

const MEBIBYTE = 1024 * 1024;
/** Code, tables, connections and the heap's own slack of a node that is busy. */
const PROCESS_BYTES = 256 * MEBIBYTE;
/** From then on a node alone on its machine is told of memory. */
const LARGE_SHARE = 0.5;
/** From then on a node is told of it whatever maxmemory is. */
const NEARLY_ALL_SHARE = 0.9;
/** With the holes between keys, a sixteenth at most, that stays below nearly all. */
const ADVISED_SHARE = 0.84;
const CLOCK_STEP_MS_MAX = 500;

export function machineChecks(node: CheckedNode): readonly CheckResult[] {
  return [
    memoryCheck(node, memoryLimit(), getHeapStatistics().heap_size_limit),
    openFilesCheck(node, { max: openFilesMax(), count: openFilesCount() }),
    clockCheck(node),
    ...clusterTimeChecks(node),
  ];
}

/** `heapBytesMax`: what V8 may take for itself. */
export function memoryCheck(
  node: CheckedNode,
  limit: MemoryLimit,
  heapBytesMax: number,
): CheckResult {
  const name = "memory";
  const { maxMemoryBytes, logCacheBytesMax, proposalQueueBytesMax } = node.config;
  const usedBytes = node.live?.usedBytes ?? 0;
  const whose = limit.isOfGroup ? "this process and its group" : "this machine";
  const seen = `${sizeText(limit.bytes)} of memory for ${whose}, maxmemory ${maxMemoryBytes === 0 ? "without a limit" : sizeText(maxMemoryBytes)}`;
  const besidesBytes = PROCESS_BYTES + logCacheBytesMax + proposalQueueBytesMax;
  const fittingBytes = Math.max(limit.bytes - besidesBytes, limit.bytes / 4);
  const advisedBytes = Math.max(limit.bytes * ADVISED_SHARE - besidesBytes, limit.bytes / 4);
  const command = toSet(node, "maxMemoryBytes", `${Math.floor(advisedBytes / MEBIBYTE)}mb`);
  if (node.live !== null && limit.isOfGroup && heapBytesMax > limit.bytes) {
    const cause = `Node.js was allowed a heap of ${sizeText(heapBytesMax)}: the kernel would end the node before it cleans up`;
    const heapMiB = Math.floor(limit.bytes / 4 / MEBIBYTE);
    return warning(name, {
      symptom: seen,
      cause,
      command: `export NODE_OPTIONS=--max-old-space-size=${heapMiB}   # then start the node again`,
    });
  }
  if (maxMemoryBytes > limit.bytes - besidesBytes && maxMemoryBytes > fittingBytes) {
    const cause = `a node takes up to ${sizeText(besidesBytes)} beside its keys and values: the kernel ends it before maxmemory refuses a write`;
    return error(name, { symptom: seen, cause, command });
  }
  const residentBytes = node.live?.residentBytes ?? 0;
  if (residentBytes > limit.bytes * NEARLY_ALL_SHARE) {
    const lessBytes = maxMemoryBytes === 0 ? advisedBytes : maxMemoryBytes * (3 / 4);
    return warning(name, {
      symptom: `${seen}; the node takes ${sizeText(residentBytes)}`,
      cause: `the kernel ends it when it needs a little more. maxmemory counts keys and values, ${sizeText(usedBytes)} now, and neither what clients have on their way nor the index of a semantic cache`,
      command: toSet(node, "maxMemoryBytes", `${Math.ceil(lessBytes / MEBIBYTE)}mb`),
    });
  }
  if (maxMemoryBytes > 0) return good(name, seen);
  if (!limit.isOfGroup && usedBytes < limit.bytes * LARGE_SHARE) return good(name, seen);
  const cause = `keys and values, ${sizeText(usedBytes)} now, may grow until the kernel ends the node; with maxmemory writes get an error before that`;
  return warning(name, { symptom: seen, cause, command });
}

/** `max`, `count`: null where the system does not say. */
export function openFilesCheck(
  node: CheckedNode,
  { max, count }: { readonly max: number | null; readonly count: number | null },
): CheckResult {
  const name = "open-files";
  if (max === null)
    return unknown(name, "this system does not say how many files a process may open");
  if (node.live === null) {
    const text = `this shell allows ${max} open files; what the node gets is said by whoever starts it (LimitNOFILE of systemd)`;
    return unknown(name, text, "ulimit -n");
  }
  const seen = `${count ?? "all"} of ${max} files are open`;
  const command =
    "systemctl edit ferrite   # LimitNOFILE=65536; in a shell: ulimit -n 65536. Then start the node again";
  if (count === null || count > max - OPEN_FILES_RESERVED / 2) {
    const cause =
      "connections are files too; without one for its log the node answers writes with NOSPACE";
    return error(name, { symptom: seen, cause, command });
  }
  const { maxClients, maxClientsReserved } = node.config;
  const neededFiles = maxClients + 2 * maxClientsReserved + OPEN_FILES_RESERVED;
  // The start has lowered maxclients to what there is room for.
  if (max > neededFiles) return good(name, seen);
  const cause = `there is room for ${maxClients} clients and no more, whatever maxclients was set to`;
  return warning(name, { symptom: seen, cause, command });
}

function clockCheck({ live, config }: CheckedNode): CheckResult {
  const name = "clock-steps";
  if (live === null) return unknown(name, "whether the clock jumps is seen by a node that runs");
  const { clockStepMs } = live;
  const stepMs = Math.abs(clockStepMs);
  if (stepMs < CLOCK_STEP_MS_MAX) return good(name, "the clock was not set since the start");
  const way = clockStepMs > 0 ? "ahead" : "back";
  return warning(name, {
    symptom: `the clock was set ${way} by ${timeText(stepMs)} since the start`,
    cause: config.leaseReads
      ? "nobody keeps it on time, or the machine was copied or paused; it counts for when keys expire, and lease-reads relies on it"
      : "nobody keeps it on time, or the machine was copied or paused; it counts for when keys expire",
    command: `timedatectl set-ntp true && timedatectl; ${redisCli(config)} time`,
  });
}

/** Nothing to speak of where it is this node's. */
function clusterTimeChecks({ live }: CheckedNode): readonly CheckResult[] {
  const offsetMs = live?.clockOffsetMs ?? 0;
  if (Math.abs(offsetMs) <= CLOCK_OFFSET_MS_MAX) return [];
  const isAhead = offsetMs > 0;
  return [
    error("cluster-time", {
      symptom: `the cluster's time is ${timeText(Math.abs(offsetMs))} ${isAhead ? "ahead of" : "behind"} this node's clock`,
      cause: isAhead
        ? "this clock is behind, or most of the cluster's were once ahead: its time does not run back, and takes ten times as long to be right again. What is to expire at a given moment ends early"
        : "this clock is ahead of those of the others, which keys expire by",
      command: "timedatectl set-ntp true && timedatectl",
    }),
  ];
}
