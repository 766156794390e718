/** Reads and replays the parts of an archived log. */
import { EntryKind, type Entry, type Index, type Term } from "@ferrite/raft";
import { decodeEntries, KeyspaceError } from "@ferrite/storage";
import type { ApplyListener } from "../../engine/state-machine/apply-listener.ts";
import { BatchReader } from "../../engine/state-machine/batch.ts";
import { ReplicaError } from "../../engine/state-machine/errors.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import { BackupError } from "../export/errors.ts";
import type { OpenBackup } from "./backup-file.ts";

/** `clusterId` may be the beginning of an ID. @throws BackupError FOREIGN, DAMAGED */
export async function readPart(
  part: OpenBackup,
  secret: string | null,
  clusterId: string,
): Promise<readonly Entry[]> {
  const { header, name } = part;
  if (header.kind !== "log" || !header.clusterId.startsWith(clusterId)) {
    await part.close();
    throw new BackupError("FOREIGN", `${name} is not a part of the log of cluster ${clusterId}`);
  }
  const pieces = await Array.fromAsync(part.body(secret));
  return entriesOf(Buffer.concat(pieces), header.firstIndex, name);
}

/** @throws BackupError NOT_REACHED if the entry needs a lost value */
export function replayEntry(machine: StateMachine, entry: Entry, listener: ApplyListener): void {
  try {
    machine.apply(entry, listener);
  } catch (error) {
    const cause = error instanceof ReplicaError ? error.cause : error;
    if (!(cause instanceof KeyspaceError) || cause.code !== "COLD_UNREADABLE") throw error;
    const text =
      `entry ${entry.index} of the archive cannot be replayed, because ${cause.message}: use ` +
      `--to-index ${entry.index - 1}, or name an older backup and the --to-index to reach`;
    throw new BackupError("NOT_REACHED", text, { cause: error });
  }
}

export interface LogPartFacts {
  readonly count: number;
  readonly lastTerm: Term;
  /** Unix ms of the oldest and the newest write, or null if the part has none. */
  readonly times: { readonly first: number; readonly last: number } | null;
}

/**
 * Summarizes a part of the committed log, which is archived as a backup of kind "log". `bytes` are the consecutive
 * entries that FERRITE.BACKUP LOG returns. @throws BackupError DAMAGED
 */
export function logPartFacts(bytes: Buffer, firstIndex: Index): LogPartFacts {
  const entries = entriesOf(bytes, firstIndex, "what the node sent");
  const times = entries.map(timeOf).filter((timeMs) => timeMs !== null);
  return {
    count: entries.length,
    lastTerm: entries.at(-1)?.term ?? 0,
    times: times.length === 0 ? null : { first: Math.min(...times), last: Math.max(...times) },
  };
}

/** @throws BackupError DAMAGED */
export function entriesOf(bytes: Buffer, firstIndex: Index, name: string): readonly Entry[] {
  const entries = decodeEntries(bytes, firstIndex);
  if (entries !== null) return entries;
  throw new BackupError("DAMAGED", `${name} is corrupt: it does not hold whole entries of a log`);
}

const reader = new BatchReader();

/** The leader's timestamp in the entry, or null if it has none. */
export function timeOf({ kind, data }: Entry): number | null {
  return kind === EntryKind.Normal && reader.open(data) ? reader.timeMs : null;
}
