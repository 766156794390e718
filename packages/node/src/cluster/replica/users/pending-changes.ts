/** Finds out, without applying them, whether committed entries can change the users. Anything unfamiliar counts as a change. */
import { EntryKind, type Entry } from "@ferrite/raft";
import { Argv } from "../../../engine/resp/argv.ts";
import { BatchKind, BatchReader } from "../../../engine/state-machine/batch.ts";
import {
  InternalWrite,
  isInternalWrite,
  readInternalWrite,
} from "../../../engine/state-machine/internal-writes.ts";

const UNRELATED_WRITES: ReadonlySet<string | undefined> = new Set([
  InternalWrite.Anchor,
  InternalWrite.CheckState,
  InternalWrite.ReportState,
  InternalWrite.ClaimForWaiter,
  InternalWrite.CancelWaiter,
  InternalWrite.DropWaiters,
  InternalWrite.GiveBack,
  InternalWrite.Shard,
]);

export function mayChangeUsers({ kind, data }: Entry): boolean {
  if (kind !== EntryKind.Normal) return kind !== EntryKind.NoOp;
  const reader = new BatchReader();
  if (!reader.open(data)) return true;
  if (reader.kind === BatchKind.Expiry || reader.kind === BatchKind.Eviction) return false;
  if (reader.kind !== BatchKind.Commands) return reader.kind !== BatchKind.Spill;
  while (reader.next()) {
    if (!isInternalWrite(reader.buffer, reader.recordStart, reader.recordEnd)) continue;
    if (!UNRELATED_WRITES.has(readInternalWrite(reader, new Argv())?.[0])) return true;
  }
  return false;
}
