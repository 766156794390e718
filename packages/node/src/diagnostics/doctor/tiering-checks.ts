/** Checks that values can move to disk, that they are intact, and that the volume can hold `maxdisk`. */
import { dataLimitOf } from "../../config/max-memory.ts";
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import { keyList, type TieringFacts } from "../../cluster/replica/tiering/tiering-facts.ts";
import type { DiskSpace } from "../../platform/os/disk-space.ts";
import { toSet, type CheckedNode } from "./checked-node.ts";
import { error, good, sizeText, warning } from "./results.ts";

const MEBIBYTE = 1024 * 1024;
/** Warn when the cold values exceed this share of `maxdisk`. */
const QUOTA_SHARE_MAX = 0.9;
/** The size of the segment files at the quota, as a multiple of `maxdisk`. */
const FILES_PER_QUOTA = 1.5;
/** The space for the next snapshot and the log, as a multiple of `maxmemory`. */
const SNAPSHOT_AND_LOG_PER_MEMORY = 2;

type Volume = Pick<DiskSpace, "freeBytes" | "sizeBytes">;

/** Reports nothing if tiering is not in use. `space` is that of the data directory's volume. */
export function tieringChecks(node: CheckedNode, space: Volume): readonly CheckResult[] {
  // The setting is cluster-wide, so a running node may use another value than its configuration has.
  const quotaBytes = node.live?.tiering.maxDiskBytes ?? node.config.maxDiskBytes;
  if (quotaBytes === 0 && (node.live?.tiering.coldKeys ?? 0) === 0) return [];
  return [quotaCheck(node, quotaBytes), ...volumeChecks(node, quotaBytes, space)];
}

/** Reports the corruption that the node has found and not repaired. */
export function coldValueChecks(
  name: string,
  { missingSegments, lostValues, lostKeys }: TieringFacts,
): readonly CheckResult[] {
  const command = "ferrite status   # restart the nodes that are down; dmesg shows disk errors";
  if (lostValues > 0) {
    const symptom = `${lostValues} cold values are corrupt or missing, and no reachable member has them: ${keyList(lostKeys, lostValues)}`;
    const cause =
      "commands that read these keys fail with IOERR; if no member is down, restore a backup, or " +
      "run FERRITE.DROPLOST KEY, which keeps the intact pages of a collection";
    return [error(name, { symptom, cause, command })];
  }
  if (missingSegments === 0) return [];
  const symptom = `${missingSegments} segments of cold values are corrupt or missing`;
  return [
    error(name, { symptom, cause: "the node is repairing them from the other members", command }),
  ];
}

function quotaCheck(node: CheckedNode, quotaBytes: number): CheckResult {
  const name = "tiering";
  const { live, config } = node;
  const quota = `maxdisk is ${quotaBytes === 0 ? "0" : sizeText(quotaBytes)}`;
  if (quotaBytes > 0 && dataLimitOf(config) === 0) {
    return warning(name, {
      symptom: `${quota}, but maxmemory is not set`,
      cause:
        "values move to disk only when the data nears maxmemory, so all of them stay in memory",
      command: toSet(node, "maxMemoryBytes", "SIZE"),
    });
  }
  if (live === null) return good(name, quota);
  const { hotBytes, coldBytes, reclaimableBytes, isExhausted } = live.tiering;
  const symptom =
    `${quota}; ${sizeText(hotBytes)} are hot, ${sizeText(coldBytes)} cold and ` +
    `${sizeText(reclaimableBytes)} reclaimable; the hit rate is ` +
    `${(100 * live.tiering.hitRate).toFixed(1)}%`;
  // A cluster that evicts keys is meant to be full.
  if (quotaBytes === 0 || live.hasEvictable) return good(name, symptom);
  if (coldBytes > quotaBytes * QUOTA_SHARE_MAX) {
    const largerBytes = 2 * Math.max(quotaBytes, coldBytes);
    return warning(name, {
      symptom,
      cause: `the quota is ${isExhausted || coldBytes >= quotaBytes ? "" : "nearly "}reached; once the memory is full too, writes fail with OOM`,
      command: toSet(node, "maxDiskBytes", `${Math.ceil(largerBytes / MEBIBYTE)}mb`),
    });
  }
  if (!isExhausted) return good(name, symptom);
  return warning(name, {
    symptom,
    cause:
      "keys, small values and other data that cannot move to disk nearly fill maxmemory; at the " +
      "limit, writes fail with OOM",
    command: toSet(node, "maxMemoryBytes", "SIZE"),
  });
}

function volumeChecks(
  node: CheckedNode,
  quotaBytes: number,
  { freeBytes, sizeBytes }: Volume,
): readonly CheckResult[] {
  if (quotaBytes === 0 || sizeBytes === 0) return [];
  const name = "tiering-volume";
  // The size of a stopped node's segment files is not known, so the whole volume counts.
  const usableBytes = node.live === null ? sizeBytes : freeBytes + node.live.tiering.diskBytes;
  const besidesBytes = SNAPSHOT_AND_LOG_PER_MEMORY * dataLimitOf(node.config);
  const neededBytes = FILES_PER_QUOTA * quotaBytes + besidesBytes;
  const symptom =
    `at maxdisk, the segment files, the next snapshot and the log need ${sizeText(neededBytes)}; ` +
    `the volume has ${sizeText(usableBytes)} for them`;
  if (neededBytes <= usableBytes) return [good(name, symptom)];
  const fittingMiB = Math.max(0, (usableBytes - besidesBytes) / FILES_PER_QUOTA / MEBIBYTE);
  return [
    warning(name, {
      symptom,
      cause:
        "the disk can fill up before the quota is reached, and writes then fail with NOSPACE; " +
        "enlarge the volume or lower the quota",
      command: toSet(node, "maxDiskBytes", `${Math.floor(fittingMiB)}mb`),
    }),
  ];
}
