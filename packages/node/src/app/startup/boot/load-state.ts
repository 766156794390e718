/** Brings an empty state machine to where the log in memory begins. */
import { promisify } from "node:util";
import type { GroupDisk } from "../../../cluster/disk-repair/group-disk.ts";
import { replayLeft } from "../../../cluster/replica/backlog/replay-left.ts";
import type { ReplicaEvents } from "../../../cluster/replica/options.ts";
import { restoreSnapshot } from "../../../cluster/replica/snapshots/snapshot-installer.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";
import type { StartProgress } from "./start-progress.ts";
import type { SafeMode } from "../../../cluster/replica/safe-mode/safe-mode.ts";

interface Loading {
  readonly progress: StartProgress;
  readonly safeMode: SafeMode;
  readonly events: ReplicaEvents;
}

export async function loadState(
  { snapshots, snapshot, writer, recovered: { left, entries } }: GroupDisk,
  machine: StateMachine,
  { progress, events, safeMode }: Loading,
): Promise<void> {
  if (snapshot !== null) {
    progress.begins("restoring the snapshot");
    await new Promise<void>((resolve, reject) => {
      restoreSnapshot(
        snapshots,
        snapshot,
        machine,
        (error) => (error === null ? resolve() : reject(error)),
        (readBytes) => progress.reached(readBytes, snapshot.sizeBytes),
      );
    });
  }
  if (left === undefined) return;
  progress.begins("applying the older part of the log");
  await promisify(replayLeft)(left, machine, {
    safeMode,
    tail: entries,
    logCursor: (index, termAt) => writer.cursor(index, termAt),
    defer: (run) => void setImmediate(run),
    commandThrew: (name, error) => events.commandThrew(name, error),
    onProgress: (appliedBytes) => progress.reached(appliedBytes, left.sizeBytes),
  });
}
