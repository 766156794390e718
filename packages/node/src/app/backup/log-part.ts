/** A part of the committed log, as an archive keeps it: a backup of kind "log" whose body is entries, one behind the other. */
import { EntryKind, type Entry, type Index, type Term } from "@ferrite/raft";
import { decodeEntries } from "@ferrite/storage";
import { BatchReader } from "../../engine/state-machine/batch.ts";
import { BackupError } from "../export/errors.ts";

export interface LogPartFacts {
  readonly count: number;
  readonly lastTerm: Term;
  /** Unix ms of the oldest and the newest write in it; null when there is none. */
  readonly times: { readonly first: number; readonly last: number } | null;
}

/** @param bytes what FERRITE.BACKUP LOG answers @throws BackupError DAMAGED */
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

/** The leader's clock when it was written; null for entries without one. */
export function timeOf({ kind, data }: Entry): number | null {
  return kind === EntryKind.Normal && reader.open(data) ? reader.timeMs : null;
}
