/** The disk under the data directory: how soon it has what is written, and how much room it has left. */
import { dirname } from "node:path";
import type { CheckResult } from "../../engine/commands/views/checkup-view.ts";
import { diskSpace } from "../../platform/os/disk-space.ts";
import { trySync, type SyncTrial } from "../../platform/os/sync-trial.ts";
import { isThere } from "../../platform/files/index.ts";
import { shellWord, type CheckedNode } from "./checked-node.ts";
import { error, good, sizeText, timeText, unknown, warning } from "./results.ts";

/** Every write waits for one sync at least; disks made for it need a tenth of this. */
export const SYNC_MS_MAX = 20;
const LATENCY = "disk-latency";
const ROOM = "disk-room";
const DAMAGE = "disk-damage";

export async function diskChecks(node: CheckedNode): Promise<readonly CheckResult[]> {
  const directory = existingPart(node.config.dataDir);
  return [
    await latencyCheck(node, directory),
    await roomCheck(node, directory),
    ...damageChecks(node),
  ];
}

/** A node that was never started has no directory yet: the disk is that of the folder it will be made in. */
function existingPart(directory: string): string {
  const parent = dirname(directory);
  return isThere(directory) || parent === directory ? directory : existingPart(parent);
}

async function latencyCheck(node: CheckedNode, directory: string): Promise<CheckResult> {
  const { electionTimeoutMs, diskStallTimeoutMs } = node.config;
  const stallMs = diskStallTimeoutMs > 0 ? diskStallTimeoutMs : electionTimeoutMs;
  const who = "iostat -x 1 5   # what else the disk does; dmesg: what it reports";
  const stalledMs = node.live?.disk.stalledMs ?? null;
  // One more write would only wait behind the others.
  const trial = stalledMs === null ? await tryDisk(directory) : null;
  if (trial === "ENOSPC" || trial === "EDQUOT") {
    return unknown(LATENCY, `there is no room on the disk of ${directory} to try it`);
  }
  if (typeof trial === "string") {
    const command = `ls -ld ${shellWord(directory)}   # who may write there`;
    return error(LATENCY, {
      symptom: `nothing can be written to ${directory}`,
      cause: `the system refuses it (${trial})`,
      command,
    });
  }
  if (trial === null) {
    const since = stalledMs === null ? "" : ` for ${timeText(stalledMs)}`;
    const cause = "the device or the way to it hangs; the node leads nobody until it answers";
    return error(LATENCY, {
      symptom: `the disk of ${directory} does not answer${since}`,
      cause,
      command: who,
    });
  }
  const { medianMs, slowestMs } = trial;
  const seen = `a write is on the disk after ${timeText(medianMs)}, the slowest of ${trial.syncs} after ${timeText(slowestMs)}`;
  if (slowestMs >= stallMs) {
    const cause = `a leader whose disk takes ${timeText(stallMs)} hands over, and clients wait meanwhile`;
    // One of them can be bad luck.
    const found = { symptom: seen, cause, command: who };
    return medianMs >= stallMs ? error(LATENCY, found) : warning(LATENCY, found);
  }
  if (medianMs < SYNC_MS_MAX) return good(LATENCY, seen);
  const cause =
    "every write of a client waits for that on a majority of the nodes: the disk is slow, or busy with others";
  return warning(LATENCY, { symptom: seen, cause, command: who });
}

/** A text: the code with which the system refuses a file there. */
async function tryDisk(directory: string): Promise<SyncTrial | string | null> {
  try {
    return await trySync(directory);
  } catch (error) {
    const { code } = error as NodeJS.ErrnoException;
    if (code === undefined) throw error;
    return code;
  }
}

async function roomCheck(node: CheckedNode, directory: string): Promise<CheckResult> {
  const { logSegmentBytes, snapshotLogBytes, dataDir } = node.config;
  const { freeBytes, sizeBytes, lacksFiles } = await diskSpace(directory);
  const seen = `${sizeText(freeBytes)} of ${sizeText(sizeBytes)} are free on the disk of ${directory}`;
  const command = `du -xh ${shellWord(dataDir)} | sort -h | tail   # then make room, or move dir to a larger disk`;
  if (sizeBytes === 0)
    return unknown(ROOM, `the file system of ${directory} does not say how full it is`);
  if (lacksFiles) {
    const cause = "the file system has no room for the name of another file (df -i)";
    return error(ROOM, {
      symptom: `no file can be made on the disk of ${directory}`,
      cause,
      command,
    });
  }
  if (freeBytes < 2 * logSegmentBytes) {
    const cause = `without room for its next log segments (${sizeText(logSegmentBytes)} each) a node answers writes with NOSPACE`;
    return error(ROOM, { symptom: seen, cause, command });
  }
  // The next snapshot is written beside the one before.
  const neededBytes = (node.live?.usedBytes ?? 0) + snapshotLogBytes + 4 * logSegmentBytes;
  if (freeBytes >= neededBytes) return good(ROOM, seen);
  const cause = `the next snapshot and the log beside it can take ${sizeText(neededBytes)}`;
  return warning(ROOM, { symptom: seen, cause, command });
}

function damageChecks({ live, config }: CheckedNode): readonly CheckResult[] {
  if (live === null) return [];
  const { damages, missingUpTo, stalls } = live.disk;
  const results: CheckResult[] = [];
  if (missingUpTo !== null) {
    const symptom = "entries of the log are missing that damage to the disk has taken";
    const cause = "the other nodes send them; until then this one leads nobody";
    results.push(
      error(DAMAGE, {
        symptom,
        cause,
        command: "ferrite status   # bring back the nodes that are down",
      }),
    );
  } else if (damages > 0) {
    const symptom = `the last start has found ${damages} damaged places, which were repaired`;
    const command = `dmesg | grep -i error; ls ${shellWord(config.dataDir)}/*.damaged-*`;
    results.push(
      warning(DAMAGE, { symptom, cause: "damage to a disk seldom comes alone", command }),
    );
  }
  if (stalls > 0 && live.disk.stalledMs === null) {
    const symptom = `the disk has stopped answering ${stalls} times since the start`;
    const cause = "each time that this node led, leadership moved and clients waited";
    results.push(warning(DAMAGE, { symptom, cause, command: "dmesg | tail -50" }));
  }
  return results.length > 0 ? results : [good(DAMAGE, "no damage was found")];
}
