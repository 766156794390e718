/** Bringing a restored state on by the archived log, up to a moment or an index. */
import { EntryKind, type Index, type Entry, type Term } from "@ferrite/raft";
import { decodeEntries } from "@ferrite/storage";
import type { StateMachine } from "../../engine/state-machine/state-machine.ts";
import type { OpenBackup } from "./backup-file.ts";
import { BackupError } from "../export/errors.ts";
import { replay, type Warn } from "./loaded-state.ts";
import { BatchReader } from "../../engine/state-machine/batch.ts";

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

export interface LogPartFacts {
  readonly count: number;
  readonly lastTerm: Term;
  /** Unix ms of the oldest and the newest write in it; null when there is none. */
  readonly times: { readonly first: number; readonly last: number } | null;
}

/**
 * A part of the committed log, as an archive keeps it: a backup of kind "log" whose body is entries, one behind the other.
 * @param bytes what FERRITE.BACKUP LOG answers @throws BackupError DAMAGED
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

/** The leader's clock when it was written; null for entries without one. */
function timeOf({ kind, data }: Entry): number | null {
  return kind === EntryKind.Normal && reader.open(data) ? reader.timeMs : null;
}
