/** Checks the sync latency, free space and corruption of the data directory's disk. */
import { dirname } from "node:path";
import type { CheckResult } from "../../server/commands/checkup-view.ts";
import { diskSpace, type DiskSpace } from "../../platform/os/disk-space.ts";
import { trySync, type SyncTrial } from "../../platform/os/sync-trial.ts";
import { isThere } from "../../platform/files/index.ts";
import { shellWord, type CheckedNode } from "./checked-node.ts";
import { error, good, sizeText, timeText, unknown, warning } from "./results.ts";
import { coldValueChecks, tieringChecks } from "./tiering-checks.ts";

/** Every write waits for at least one sync. Suitable disks take a tenth of this time. */
export const SYNC_MS_MAX = 20;
const LATENCY = "disk-latency";
const ROOM = "disk-room";
const DAMAGE = "disk-damage";

export async function diskChecks(node: CheckedNode): Promise<readonly CheckResult[]> {
  const directory = existingPart(node.config.dataDir);
  const latency = await latencyCheck(node, directory);
  const space = await diskSpace(directory);
  return [
    latency,
    freeSpaceCheck(node, directory, space),
    ...damageChecks(node),
    ...tieringChecks(node, space),
  ];
}

/** The nearest existing ancestor, because a node that has never started has no data directory yet. */
function existingPart(directory: string): string {
  const parent = dirname(directory);
  return isThere(directory) || parent === directory ? directory : existingPart(parent);
}

async function latencyCheck(node: CheckedNode, directory: string): Promise<CheckResult> {
  const { electionTimeoutMs, diskStallTimeoutMs } = node.config;
  const stallMs = diskStallTimeoutMs > 0 ? diskStallTimeoutMs : electionTimeoutMs;
  const who = "iostat -x 1 5   # shows other load on the disk; dmesg shows disk errors";
  const stalledMs = node.live?.disk.stalledMs ?? null;
  // On a stalled disk, a test write would only queue behind the others.
  const trial = stalledMs === null ? await tryDisk(directory) : null;
  if (trial === "ENOSPC" || trial === "EDQUOT") {
    return unknown(
      LATENCY,
      `there is not enough space on the disk of ${directory} for a test write`,
    );
  }
  if (typeof trial === "string") {
    const command = `ls -ld ${shellWord(directory)}   # check the owner and permissions`;
    return error(LATENCY, {
      symptom: `nothing can be written to ${directory}`,
      cause: `the operating system rejected the write (${trial})`,
      command,
    });
  }
  if (trial === null) {
    const since = stalledMs === null ? "" : ` for ${timeText(stalledMs)}`;
    const cause =
      "the device or its connection is hung; the node cannot be the leader until the disk " +
      "responds";
    const symptom = `the disk of ${directory} does not respond${since}`;
    return error(LATENCY, { symptom, cause, command: who });
  }
  const { medianMs, slowestMs } = trial;
  const seen =
    `a synced write takes ${timeText(medianMs)} (median); the slowest of ${trial.syncs} took ` +
    timeText(slowestMs);
  if (slowestMs >= stallMs) {
    const cause =
      `a leader transfers leadership when a disk write takes ${timeText(stallMs)}, and clients ` +
      "wait during the transfer";
    // A single slow sync may be an outlier.
    const found = { symptom: seen, cause, command: who };
    return medianMs >= stallMs ? error(LATENCY, found) : warning(LATENCY, found);
  }
  if (medianMs < SYNC_MS_MAX) return good(LATENCY, seen);
  const cause =
    "every client write waits for a disk sync on a quorum; this disk is slow or shared with " +
    "other load";
  return warning(LATENCY, { symptom: seen, cause, command: who });
}

/** Returns the error code if the file cannot be written, and null on a timeout. */
async function tryDisk(directory: string): Promise<SyncTrial | string | null> {
  try {
    return await trySync(directory);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return code;
  }
}

function freeSpaceCheck(node: CheckedNode, directory: string, space: DiskSpace): CheckResult {
  const { logSegmentBytes, snapshotLogBytes, dataDir } = node.config;
  const { freeBytes, sizeBytes, lacksFiles } = space;
  const seen = `${sizeText(freeBytes)} of ${sizeText(sizeBytes)} are free on the disk of ${directory}`;
  const command =
    `du -xh ${shellWord(dataDir)} | sort -h | tail   # then free some space, or move dir to a ` +
    "larger disk";
  if (sizeBytes === 0)
    return unknown(ROOM, `the file system of ${directory} does not report its usage`);
  if (lacksFiles) {
    const cause = "the file system has run out of inodes (df -i)";
    const symptom = `no file can be created on the disk of ${directory}`;
    return error(ROOM, { symptom, cause, command });
  }
  if (freeBytes < 2 * logSegmentBytes) {
    const cause =
      `without space for its next log segments (${sizeText(logSegmentBytes)} each), a node ` +
      "rejects writes with NOSPACE";
    return error(ROOM, { symptom: seen, cause, command });
  }
  // The previous snapshot stays on disk while the next one is written.
  const neededBytes = (node.live?.usedBytes ?? 0) + snapshotLogBytes + 4 * logSegmentBytes;
  if (freeBytes >= neededBytes) return good(ROOM, seen);
  const cause = `the next snapshot and the log can need ${sizeText(neededBytes)}`;
  return warning(ROOM, { symptom: seen, cause, command });
}

function damageChecks({ live, config }: CheckedNode): readonly CheckResult[] {
  if (live === null) return [];
  const { damages, missingUpTo, stalls } = live.disk;
  const results: CheckResult[] = [];
  if (missingUpTo !== null) {
    const symptom = "log entries are missing because of disk corruption";
    const cause = "the other nodes will send them; until then this node cannot be the leader";
    const command = "ferrite status   # restart the nodes that are down";
    results.push(error(DAMAGE, { symptom, cause, command }));
  } else if (damages > 0) {
    const symptom = `the last start found and repaired ${damages} corrupt regions`;
    const command = `dmesg | grep -i error; ls ${shellWord(config.dataDir)}/*.damaged-*`;
    results.push(warning(DAMAGE, { symptom, cause: "disk corruption often recurs", command }));
  }
  results.push(...coldValueChecks(DAMAGE, live.tiering));
  if (stalls > 0 && live.disk.stalledMs === null) {
    const symptom = `the disk has stalled ${stalls} times since the node started`;
    const cause = "whenever this node was the leader, leadership moved and clients had to wait";
    results.push(warning(DAMAGE, { symptom, cause, command: "dmesg | tail -50" }));
  }
  return results.length > 0 ? results : [good(DAMAGE, "no corruption was found")];
}
