/** Checks the machine's memory, open file limit and clock. */
import { getHeapStatistics } from "node:v8";
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import { memoryLimit, type MemoryLimit } from "../../platform/os/memory-limit.ts";
import { OPEN_FILES_RESERVED, openFilesCount, openFilesMax } from "../../platform/os/open-files.ts";
import { CLOCK_OFFSET_MS_MAX } from "../../cluster/replica/clocks/majority-clock.ts";
import { advisedMaxMemory, dataLimitOf, overheadBytes } from "../../config/max-memory.ts";
import { toSet, type CheckedNode } from "./checked-node.ts";
import { error, good, sizeText, timeText, unknown, warning } from "./results.ts";

const MEBIBYTE = 1024 * 1024;
/** Without `maxmemory` or a cgroup limit, warn when the data exceeds this share of memory. */
const LARGE_SHARE = 0.5;
/** Warn when the process exceeds this share of memory, whatever `maxmemory` is. */
const NEARLY_ALL_SHARE = 0.9;
const CLOCK_STEP_MS_MAX = 500;

export function machineChecks(node: CheckedNode): readonly CheckResult[] {
  return [
    memoryCheck(node, memoryLimit(), getHeapStatistics().heap_size_limit),
    openFilesCheck(node, { max: openFilesMax(), count: openFilesCount() }),
    clockCheck(node),
    ...clusterTimeChecks(node),
  ];
}

/** `heapBytesMax` is V8's heap limit. */
export function memoryCheck(
  node: CheckedNode,
  limit: MemoryLimit,
  heapBytesMax: number,
): CheckResult {
  const name = "memory";
  const maxMemoryBytes = dataLimitOf(node.config);
  const usedBytes = node.live?.usedBytes ?? 0;
  const whose = limit.isOfGroup ? "this process's cgroup" : "this machine";
  const seen = `${sizeText(limit.bytes)} of memory for ${whose}, maxmemory ${maxMemoryBytes === 0 ? "without a limit" : sizeText(maxMemoryBytes)}`;
  const besidesBytes = overheadBytes(node.config);
  const fittingBytes = Math.max(limit.bytes - besidesBytes, limit.bytes / 4);
  const advisedBytes = advisedMaxMemory(node.config, limit.bytes);
  const command = toSet(node, "maxMemoryBytes", `${Math.floor(advisedBytes / MEBIBYTE)}mb`);
  if (node.live !== null && limit.isOfGroup && heapBytesMax > limit.bytes) {
    const cause =
      `the Node.js heap limit is ${sizeText(heapBytesMax)}: the kernel would kill the node ` +
      "before garbage collection frees memory";
    const heapMiB = Math.floor(limit.bytes / 2 / MEBIBYTE);
    return warning(name, {
      symptom: seen,
      cause,
      command: `export NODE_OPTIONS=--max-old-space-size=${heapMiB}   # then restart the node`,
    });
  }
  if (maxMemoryBytes > limit.bytes - besidesBytes && maxMemoryBytes > fittingBytes) {
    const cause =
      `a node needs up to ${sizeText(besidesBytes)} in addition to its keys and values: the ` +
      "kernel would kill it before maxmemory rejects a write";
    return error(name, { symptom: seen, cause, command });
  }
  const residentBytes = node.live?.residentBytes ?? 0;
  if (residentBytes > limit.bytes * NEARLY_ALL_SHARE) {
    const lessBytes = maxMemoryBytes === 0 ? advisedBytes : maxMemoryBytes * (3 / 4);
    return warning(name, {
      symptom: `${seen}; the node uses ${sizeText(residentBytes)}`,
      cause:
        "the kernel will kill the node if it needs slightly more. maxmemory counts keys and " +
        `values (now ${sizeText(usedBytes)}) and indexes, but not client buffers`,
      command: toSet(node, "maxMemoryBytes", `${Math.ceil(lessBytes / MEBIBYTE)}mb`),
    });
  }
  const isFallback = maxMemoryBytes !== node.config.maxMemoryBytes;
  if (isFallback && (node.live?.hasEvictable ?? node.config.maxMemoryPolicy !== "noeviction")) {
    const cause = "maxmemory is not set, so writes fail at this limit and no key is evicted";
    return warning(name, { symptom: seen, cause, command });
  }
  if (maxMemoryBytes > 0) return good(name, seen);
  if (!limit.isOfGroup && usedBytes < limit.bytes * LARGE_SHARE) return good(name, seen);
  const cause =
    `keys and values (now ${sizeText(usedBytes)}) can grow until the kernel kills the node; ` +
    "with maxmemory, writes get an error first";
  return warning(name, { symptom: seen, cause, command });
}

/** `max` and `count` are null if the system does not report them. */
export function openFilesCheck(
  node: CheckedNode,
  { max, count }: { readonly max: number | null; readonly count: number | null },
): CheckResult {
  const name = "open-files";
  if (max === null) return unknown(name, "this system does not report an open file limit");
  if (node.live === null) {
    const text =
      `this shell allows ${max} open files; the node's limit depends on what starts it ` +
      "(LimitNOFILE in systemd)";
    return unknown(name, text, "ulimit -n");
  }
  const seen = `${count ?? "all"} of ${max} files are open`;
  const command =
    "systemctl edit ferrite   # LimitNOFILE=65536; in a shell: ulimit -n 65536. Then restart " +
    "the node";
  if (count === null || count > max - OPEN_FILES_RESERVED / 2) {
    const cause =
      "connections count as open files; if the node cannot open a log file, it rejects writes " +
      "with NOSPACE";
    return error(name, { symptom: seen, cause, command });
  }
  const { maxClients, maxClientsReserved } = node.config;
  const neededFiles = maxClients + 2 * maxClientsReserved + OPEN_FILES_RESERVED;
  // If startup has lowered `maxclients` to fit the limit, the two numbers are equal.
  if (max > neededFiles) return good(name, seen);
  const cause = `the open file limit allows only ${maxClients} clients, regardless of maxclients`;
  return warning(name, { symptom: seen, cause, command });
}

function clockCheck({ live, config }: CheckedNode): CheckResult {
  const name = "clock-steps";
  if (live === null) return unknown(name, "clock jumps can only be detected on a running node");
  const { clockStepMs } = live;
  const stepMs = Math.abs(clockStepMs);
  if (stepMs < CLOCK_STEP_MS_MAX)
    return good(name, "the clock has not jumped since the node started");
  const way = clockStepMs > 0 ? "ahead" : "back";
  return warning(name, {
    symptom: `the clock jumped ${way} by ${timeText(stepMs)} since the node started`,
    cause: (config.leaseReads === "auto" ? live.defaultConsistency === "lease" : config.leaseReads)
      ? "the clock is not synchronized, or the machine was cloned or paused; key expiry and " +
        "lease-reads depend on the clock"
      : "the clock is not synchronized, or the machine was cloned or paused; key expiry " +
        "depends on the clock",
    command: "timedatectl set-ntp true && timedatectl",
  });
}

/** Reports nothing if cluster time is close to this node's clock. */
function clusterTimeChecks({ live }: CheckedNode): readonly CheckResult[] {
  const offsetMs = live?.clockOffsetMs ?? 0;
  if (Math.abs(offsetMs) <= CLOCK_OFFSET_MS_MAX) return [];
  const isAhead = offsetMs > 0;
  return [
    error("cluster-time", {
      symptom: `the cluster's time is ${timeText(Math.abs(offsetMs))} ${isAhead ? "ahead of" : "behind"} this node's clock`,
      cause: isAhead
        ? "this clock is behind, or most clocks in the cluster were once ahead. Cluster time " +
          "never runs backwards and takes ten times the offset to converge, so keys with an " +
          "absolute expiry time expire early"
        : "this clock is ahead of the other nodes' clocks, which determine key expiry",
      command: "timedatectl set-ntp true && timedatectl",
    }),
  ];
}
