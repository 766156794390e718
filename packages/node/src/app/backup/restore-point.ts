/** Bringing a restored state on by the archived log, up to a moment or an index. */
import type { Index } from "@ferrite/raft";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { OpenBackup } from "./backup-file.ts";
import { BackupError } from "../export/errors.ts";
import { replay, type Warn } from "./loaded-state.ts";
import { entriesOf, timeOf } from "./log-part.ts";

/** Both null: as far as the log goes. */
export interface RestorePoint {
  /** The last entry that is wanted. */
  readonly index: Index | null;
  /** Unix ms: what was written later is left out. */
  readonly timeMs: number | null;
}

/**
 * Applies one part. True: the point was reached, and nothing behind it is to be applied.
 * @throws BackupError FOREIGN, NOT_REACHED when entries are missing before it
 */
export async function replayPart(
  machine: StateMachine,
  part: OpenBackup,
  {
    secret,
    clusterId,
    to,
    warn = (text) => process.emitWarning(text),
  }: {
    readonly secret: string | null;
    readonly clusterId: string;
    readonly to: RestorePoint;
    readonly warn?: Warn;
  },
): Promise<boolean> {
  const { header, name } = part;
  if (header.kind !== "log" || header.clusterId !== clusterId) {
    throw new BackupError("FOREIGN", `${name} is not a part of the log of cluster ${clusterId}`);
  }
  if (header.firstIndex > machine.appliedIndex + 1) {
    throw new BackupError(
      "NOT_REACHED",
      `the archive lacks entries ${machine.appliedIndex + 1} to ${header.firstIndex - 1}: it ` +
        `reaches index ${machine.appliedIndex}, ${new Date(machine.timeMs).toISOString()}, which ` +
        `--to-index ${machine.appliedIndex} restores`,
    );
  }
  const pieces: Buffer[] = [];
  for await (const piece of part.body(secret)) pieces.push(piece);
  for (const entry of entriesOf(Buffer.concat(pieces), header.firstIndex, name)) {
    if (to.index !== null && entry.index > to.index) return true;
    if (to.timeMs !== null && (timeOf(entry) ?? 0) > to.timeMs) return true;
    replay(machine, [entry], warn);
  }
  return to.index !== null && machine.appliedIndex >= to.index;
}
