/**
 * Decides which snapshots and log positions of several shards can be restored together. The first shard (`FIRST_SHARD`) owns the slot
 * map, the users and the shared definitions; the other shards copy them.
 */
import { EntryKind, type Entry, type Index } from "@ferrite/raft";
import { coversEverySlotOnce } from "../../cluster/shards/all-shards-query.ts";
import { isReceiving, isSending } from "../../engine/shards/shard-state.ts";
import { FIRST_SHARD, hasEnded, isRepairing, shardOf } from "../../engine/shards/slot-map.ts";
import { formatSlots } from "../../engine/shards/slots.ts";
import { Argv } from "../../engine/resp/argv.ts";
import { BatchKind, BatchReader } from "../../engine/state-machine/batch.ts";
import {
  InternalWrite,
  isInternalWrite,
  readInternalWrite,
} from "../../engine/state-machine/internal-writes.ts";
import {
  decodeShardWrite,
  type ShardWrite,
} from "../../engine/state-machine/shards/shard-writes.ts";
import type { ShardFacts } from "../export/state-head.ts";

/** Returns null if every slot is in exactly one snapshot and no shard's snapshot is ahead of the first shard's. */
export function shardSetProblem(parts: readonly ShardFacts[]): string | null {
  const first = parts.find(({ record }) => record.id === FIRST_SHARD);
  if (first === undefined) return "the first shard is missing";
  const { map } = first.record;
  if (map.moves.length > 0) return "slots are being moved";
  if (isRepairing(map) || parts.some(({ record }) => record.repair !== undefined)) {
    return "the shards are settling who owns which slots";
  }
  for (const { record, aclRevision } of parts) {
    const { id, owned, outgoing, incoming } = record;
    if (record.map.lineage !== map.lineage) return `shard ${id} belongs to another cluster`;
    if (isSending(outgoing) || isReceiving(incoming)) return `shard ${id} is moving slots`;
    if (formatSlots(owned) !== formatSlots(shardOf(map, id)?.slots ?? [])) {
      return `shard ${id} owns other slots than the slot map says`;
    }
    // If this shard is ahead, the restored first shard would assign the same revisions and move IDs to different
    // changes.
    const isAhead =
      record.map.revision > map.revision ||
      record.definitionsRevision > first.record.definitionsRevision ||
      aclRevision > first.aclRevision ||
      [outgoing, incoming].some((move) => move !== null && !hasEnded(map, move.moveId));
    if (isAhead) return `shard ${id} has changes that the first shard's snapshot lacks`;
  }
  const records = parts.map(({ record }) => record);
  return coversEverySlotOnce(records) ? null : "the shards do not cover every slot exactly once";
}

/** Longer writes of a move carry keys, and decide nothing. */
const DECISION_BYTES_MAX = 1024;

/** The entries of one shard's log in which slots change their owner. */
export class LoggedMoves {
  /** By move and attempt, the index at which this shard gives the slots away or takes them. */
  readonly handovers: Map<string, Index> = new Map();
  /** The move whose attempt began last, unless it was aborted. */
  #running: { readonly moveId: number; readonly attempt: Index } | null = null;
  #givenMoveId = 0;
  #givenName = "";
  readonly #reader = new BatchReader();
  readonly #argv = new Argv();

  add({ index, kind, data }: Entry): void {
    const reader = this.#reader;
    if (kind !== EntryKind.Normal || !reader.open(data) || reader.kind !== BatchKind.Commands)
      return;
    while (reader.next()) {
      const { buffer, recordStart: start, recordEnd: end } = reader;
      if (!isInternalWrite(buffer, start, end) || end - start > DECISION_BYTES_MAX) continue;
      const words = readInternalWrite(reader, this.#argv);
      if (words?.[0] === InternalWrite.Shard) this.#addWrite(decodeShardWrite(words[1]), index);
    }
  }

  #addWrite(write: ShardWrite, index: Index): void {
    const running = this.#running;
    if (write.kind === "own") {
      this.handovers.getOrInsert(`${write.moveId} ${write.attempt}`, index);
    } else if (write.kind === "begin") {
      // A move begins again only if apply has refused its last `give`, as it does after a flush.
      if (write.moveId === this.#givenMoveId) this.handovers.delete(this.#givenName);
      this.#running = { moveId: write.moveId, attempt: index };
    } else if (
      (write.kind === "give" || write.kind === "abort") &&
      write.attempt === running?.attempt
    ) {
      this.#running = null;
      if (write.kind === "abort") return;
      this.#givenMoveId = running.moveId;
      this.#givenName = `${running.moveId} ${running.attempt}`;
      this.handovers.set(this.#givenName, index);
    }
  }
}

/**
 * For each log, the last index to which it can be replayed so that every slot has exactly one owner, or Infinity. Clocks differ
 * and archives end at different times, so one log may have a handover whose other half is missing.
 */
export function consistentEnds(logs: readonly LoggedMoves[]): readonly Index[] {
  const ends = logs.map(() => Infinity);
  const isWhole = (name: string): boolean =>
    logs.filter(({ handovers }, at) => handovers.has(name) && handovers.get(name)! <= ends[at])
      .length > 1;
  // Each round lowers an end to another handover, so there are at most as many rounds as handovers.
  for (let hasChanged = true; hasChanged;) {
    hasChanged = false;
    for (const [at, { handovers }] of logs.entries()) {
      for (const [name, index] of handovers) {
        if (index > ends[at] || isWhole(name)) continue;
        ends[at] = index - 1;
        hasChanged = true;
      }
    }
  }
  return ends;
}
