/** Point-in-time recovery: replays the archived log on a restored state, up to a time or an index. */
import { EntryKind, type Index, type Entry, type Term } from "@ferrite/raft";
import { decodeEntries, KeyspaceError } from "@ferrite/storage";
import { ReplicaError } from "../../engine/state-machine/errors.ts";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { OpenBackup } from "./backup-file.ts";
import { BackupError } from "../export/errors.ts";
import { replay, type Warn } from "./loaded-state.ts";
import { BatchReader } from "../../engine/state-machine/batch.ts";

/** If both fields are null, the entire archive is replayed. */
export interface RestorePoint {
  /** The last entry to apply. */
  readonly index: Index | null;
  /** Later writes are omitted. In Unix ms. */
  readonly timeMs: number | null;
}

/**
 * Applies one archived part. Returns true if the restore point was reached. @throws BackupError FOREIGN, or NOT_REACHED
 * if entries are missing before this part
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
    try {
      replay(machine, [entry], warn);
    } catch (error) {
      const cause = error instanceof ReplicaError ? error.cause : error;
      if (!(cause instanceof KeyspaceError) || cause.code !== "COLD_UNREADABLE") throw error;
      const text =
        `entry ${entry.index} of the archive cannot be replayed, because ${cause.message}: use ` +
        `--to-index ${entry.index - 1}, or name an older backup and the --to-index to reach`;
      throw new BackupError("NOT_REACHED", text, { cause: error });
    }
  }
  return to.index !== null && machine.appliedIndex >= to.index;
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
function entriesOf(bytes: Buffer, firstIndex: Index, name: string): readonly Entry[] {
  const entries = decodeEntries(bytes, firstIndex);
  if (entries !== null) return entries;
  throw new BackupError("DAMAGED", `${name} is corrupt: it does not hold whole entries of a log`);
}

const reader = new BatchReader();

/** The leader's timestamp in the entry, or null if it has none. */
function timeOf({ kind, data }: Entry): number | null {
  return kind === EntryKind.Normal && reader.open(data) ? reader.timeMs : null;
}
