/**
 * Applies the steps of a move (a slot migration) in the logs of its source and target shards. The source copies the
 * keys, freezes the slots against writes, and gives them up; the target imports the keys and then owns the slots. Keys
 * in slots that a shard does not own are hidden from clients. engine/shards/DESIGN.md describes the protocol.
 */
import { KeyspaceError } from "@ferrite/storage";
import { isFull, KEYSPACE_FULL } from "../../commands/memory-refusals.ts";
import { RdbValueError } from "../../rdb/value-input.ts";
import {
  isReceiving,
  isSending,
  SlotState,
  withoutIntactCopy,
  type IncomingMove,
  type MoveAttempt,
  type ShardRecord,
} from "../../shards/shard-state.ts";
import { hasEnded, moveOf } from "../../shards/slot-map.ts";
import { commonSlots, isSlotRanges, joinSlots, slotOf, withoutSlots } from "../../shards/slots.ts";
import { asBuffer } from "../batch.ts";
import {
  chainedChecksum,
  BLESSED,
  CHUNK,
  readMovedKeys,
  storeMovedKey,
  type MovedKey,
} from "./moved-keys.ts";
import type { LoneTargetWrite, PurgeWrite, SourceWrite, TargetWrite } from "./shard-writes.ts";
import { hasShardRepair, movesInChunks, skipsLostTokens } from "../../replay/level-rules.ts";
import type { ReplicatedState } from "../replicated-state.ts";

/** Call when the shard gets slots without a move, because their former owner may have issued higher fencing tokens. */
export function skipLostTokens({ changes, members, timeMs }: ReplicatedState): void {
  if (skipsLostTokens(members.level)) changes.stamps.skipLostHistory(timeMs);
}

/** An error reply, or a count. Errors that begin with `RETRY` end only the attempt; all others end the move. */
export type StepOutcome = string | number;

const OUTDATED = "RETRY this attempt to move slots has ended";
const CLEANING = "RETRY the target still deletes keys of an earlier move";

export function applySourceWrite(
  machine: ReplicatedState,
  write: SourceWrite,
  index: number,
): StepOutcome {
  const { shards } = machine;
  const { id, map, owned, outgoing, hiddenKeys, epoch } = shards.record!;
  if (write.kind === "begin" || write.kind === "fail") {
    const move = moveOf(map, id);
    if (move?.id !== write.moveId || move.from !== id) return OUTDATED;
    const isDecided = outgoing?.phase === "given" || outgoing?.phase === "failed";
    if (isDecided && outgoing.moveId === move.id) return OUTDATED;
    const { to, slots } = move;
    let failure = write.kind === "fail" ? write.failure : null;
    if (withoutSlots(slots, owned).length > 0) failure ??= "the source does not own the slots";
    const phase = failure === null ? "copying" : "failed";
    const begun = { moveId: move.id, attempt: index, to, slots, timeMs: 0, changeCount: 0 };
    shards.update({ outgoing: { ...begun, phase, failure } });
    return failure === null ? index : OUTDATED;
  }
  if (!isSending(outgoing) || outgoing.attempt !== write.attempt) return OUTDATED;
  if (write.kind !== "give") {
    shards.update({
      outgoing: { ...outgoing, phase: write.kind === "freeze" ? "frozen" : "aborted" },
      ...(write.kind === "freeze" ? nextEpoch(machine) : {}),
    });
    return 0;
  }
  if (outgoing.phase !== "frozen") return OUTDATED;
  const timeMs = machine.requestTimes.unusedMsFrom(machine.timeMs);
  const handover = { timeMs, changeCount: machine.changes.stamps.count };
  const intact = epoch === undefined ? {} : { intactEpoch: epoch };
  shards.update({
    ...nextEpoch(machine),
    owned: withoutSlots(owned, outgoing.slots),
    outgoing: { ...outgoing, ...handover, ...intact, phase: "given" },
    cleanupIndex: index,
    hiddenKeys: hiddenKeys + write.keyCount,
  });
  return 0;
}

export function applyTargetWrite(
  machine: ReplicatedState,
  write: TargetWrite,
  index: number,
): StepOutcome {
  if (write.kind === "open") return open(machine, write, index);
  const { shards } = machine;
  const { owned, incoming } = shards.record!;
  if (incoming === null) return OUTDATED;
  const order = compareAttempts(write, incoming);
  if (write.kind === "import") {
    const isNext =
      order === 0 && incoming.phase === "importing" && write.batch === incoming.batches + 1;
    return isNext ? importBatch(machine, incoming, write, index) : OUTDATED;
  }
  if (order === 0 && incoming.phase === "owned") return 0;
  if (order !== 0 || incoming.phase !== "prepared") return OUTDATED;
  // Catch up with the source's time and change counter, so that expired keys stay expired and fencing tokens, which
  // come from that counter, keep rising.
  machine.advanceTime(write.timeMs);
  machine.changes.stamps.advanceTo(write.changeCount);
  shards.update({
    ...nextEpoch(machine),
    owned: joinSlots(owned, incoming.slots),
    incoming: { ...incoming, phase: "owned" },
    hiddenKeys: 0,
  });
  return 0;
}

export function applyLoneTargetWrite(
  machine: ReplicatedState,
  write: LoneTargetWrite,
  index: number,
): StepOutcome {
  const record = machine.shards.record!;
  const move = moveOf(record.map, record.id);
  if (move?.id !== write.moveId || move.to !== record.id) return OUTDATED;
  const { id: moveId, slots } = move;
  if (write.kind === "adopt") {
    if (move.from !== move.to) return OUTDATED;
    // Keys that are left from a partial copy must not appear.
    if (record.cleanupIndex !== 0) return CLEANING;
    skipLostTokens(machine);
    machine.shards.update({ ...nextEpoch(machine), owned: joinSlots(record.owned, slots) });
    return 0;
  }
  if (!mayDecline(record, moveId)) return OUTDATED;
  // No attempt has a higher number than this one, so all later attempts of the source are rejected as outdated.
  const declined = { moveId, attempt: Number.MAX_SAFE_INTEGER, slots, batches: 0, checksum: "" };
  machine.shards.update({
    ...withoutImport(record, index),
    incoming: { ...declined, phase: "discarded" },
  });
  return 0;
}

/**
 * Whether the target may still refuse the move. Once the import is prepared (all keys have arrived), only the source
 * knows whether it has given the slots away.
 */
export function mayDecline({ incoming }: ShardRecord, moveId: number): boolean {
  return (
    incoming?.moveId !== moveId || incoming.phase === "importing" || incoming.phase === "discarded"
  );
}

/**
 * Increments the epoch, which orders changes of slot ownership so that a repair can find the latest owner.
 */
export function nextEpoch({ shards, members }: ReplicatedState): Partial<ShardRecord> {
  return hasShardRepair(members.level) ? { epoch: (shards.record!.epoch ?? 0) + 1 } : {};
}

function open(
  machine: ReplicatedState,
  write: TargetWrite & { kind: "open" },
  index: number,
): StepOutcome {
  const { shards } = machine;
  const { map, owned, incoming } = shards.record!;
  const { moveId, attempt, slots } = write;
  if (hasEnded(map, moveId) || (incoming !== null && compareAttempts(write, incoming) <= 0)) {
    return OUTDATED;
  }
  if (write.featureLevel > machine.members.level) {
    return "ERR the target runs an older version than the source; finish the upgrade first";
  }
  if (!isSlotRanges(slots) || commonSlots(owned, slots).length > 0) {
    return "ERR the target already owns some of the slots";
  }
  // The source begins another attempt only after the earlier one can no longer succeed.
  shards.update(withoutImport(shards.record!, index));
  if (shards.record!.cleanupIndex !== 0) return CLEANING;
  shards.update({
    incoming: { moveId, attempt, slots, phase: "importing", batches: 0, checksum: "" },
  });
  return 0;
}

/** Returns the number of imported keys. */
function importBatch(
  machine: ReplicatedState,
  incoming: IncomingMove,
  write: TargetWrite & { kind: "import" },
  index: number,
): StepOutcome {
  const { shards } = machine;
  const checksum = chainedChecksum(incoming.checksum, write.keys);
  const isIntact = write.checksum === null || write.checksum === checksum;
  const added = isIntact
    ? storeKeys(machine, asBuffer(write.keys))
    : "ERR the target has received other keys than the source has sent";
  const phase = write.checksum === null ? "importing" : "prepared";
  shards.update({ incoming: { ...incoming, phase, batches: write.batch, checksum } });
  if (typeof added === "string") {
    shards.update(withoutImport(shards.record!, index));
    return added;
  }
  const hiddenKeys = shards.record!.hiddenKeys + added;
  shards.update({ hiddenKeys });
  const { frozen } = write;
  if (frozen !== undefined && hasShardRepair(machine.members.level)) {
    const { epoch = 0, incoming: prepared } = shards.record!;
    machine.advanceTime(frozen.timeMs);
    machine.changes.stamps.advanceTo(frozen.changeCount);
    shards.update({
      epoch: Math.max(epoch, frozen.epoch),
      incoming: { ...prepared!, epoch: frozen.epoch },
    });
  }
  return hiddenKeys;
}

/** Returns the change in the number of keys, or an error reply. */
function storeKeys(machine: ReplicatedState, batch: Buffer): StepOutcome {
  const { shards, keyspace, changes, expiryTimeMs: nowMs } = machine;
  const sizeBefore = keyspace.size;
  const makeRoom = roomMaker(machine);
  try {
    for (const moved of readMovedKeys(batch, movesInChunks(machine.members.level))) {
      const { buffer, start, end } = moved.key;
      if (shards.stateOf(slotOf(buffer, start, end)) !== SlotState.Importing) {
        throw new RdbValueError("it is in a slot that is not being moved");
      }
      makeRoom();
      if (isFull(keyspace)) return KEYSPACE_FULL;
      const { type, expireAtMs } = moved;
      if (type === BLESSED) {
        const ref = keyspace.find(buffer, start, end, nowMs);
        if (ref !== 0) keyspace.blessed.set(ref, true);
        continue;
      }
      if (type === CHUNK) {
        storeChunk(machine, moved);
        continue;
      }
      keyspace.remove(buffer, start, end, nowMs);
      changes.transferred(buffer, start, end, "del");
      if (type === null || (expireAtMs !== 0 && expireAtMs <= nowMs)) continue;
      storeMovedKey(keyspace, moved, { type, nowMs, featureLevel: machine.members.level });
      machine.imports.adopt(keyspace, buffer, start, end);
      changes.transferred(buffer, start, end, "restore");
    }
  } catch (error) {
    const isMalformed = error instanceof KeyspaceError && error.code === "IMPORT_MALFORMED";
    if (!(error instanceof RdbValueError || isMalformed)) throw error;
    return `ERR the target cannot store a key: ${error.message}`;
  }
  return keyspace.size - sizeBefore;
}

function storeChunk(machine: ReplicatedState, { key, value, expireAtMs }: MovedKey): void {
  const { keyspace, changes, settings, expiryTimeMs: nowMs } = machine;
  const { buffer, start, end } = key;
  const outcome = keyspace.largeValues.import(key, value, nowMs);
  // The earlier chunks may have been evicted. An unfinished value has no expiry, so only the `allkeys-` policies can
  // explain that.
  const policies = [
    settings.current.maxMemoryPolicy,
    settings.quotas.of(0, buffer, start, end)?.policy,
  ];
  if (outcome === "missing" && !policies.some((policy) => policy?.startsWith("allkeys-"))) {
    throw new RdbValueError("the earlier chunks of its value are missing");
  }
  // The chunk may have replaced an earlier value, which indexes must forget.
  changes.transferred(buffer, start, end, "del");
  if (outcome !== "finished") return;
  keyspace.blessed.set(keyspace.find(buffer, start, end, nowMs), false);
  if (expireAtMs !== 0 && expireAtMs <= nowMs)
    return void keyspace.remove(buffer, start, end, nowMs);
  keyspace.setExpireAt(keyspace.find(buffer, start, end, nowMs), expireAtMs);
  machine.imports.adopt(keyspace, buffer, start, end);
  changes.transferred(buffer, start, end, "restore");
}

/**
 * Returns a function to call before each key of a batch. Only its first call frees memory of deleted values, because
 * doing so for every key could take a second.
 */
function roomMaker({ keyspace, members }: ReplicatedState): () => void {
  let calls = 0;
  return () => keyspace.makeRoom(calls++ === 0 || !movesInChunks(members.level));
}

/** Gives up the import, if there is one. Its keys stay hidden until they are deleted. */
export function withoutImport({ incoming }: ShardRecord, index: number): Partial<ShardRecord> {
  if (!isReceiving(incoming)) return {};
  const cleanup = incoming.batches === 0 ? {} : { cleanupIndex: index };
  return { incoming: { ...incoming, phase: "discarded" }, ...cleanup };
}

export function applyPurge(
  machine: ReplicatedState,
  { keys, endsCleanup }: PurgeWrite,
): StepOutcome {
  const { shards, keyspace, changes, timeMs } = machine;
  const { cleanupIndex, hiddenKeys, outgoing } = shards.record!;
  if (cleanupIndex === 0) return OUTDATED;
  if (outgoing?.intactEpoch !== undefined) shards.update({ outgoing: withoutIntactCopy(outgoing) });
  const sizeBefore = keyspace.size;
  const makeRoom = roomMaker(machine);
  for (const name of keys) {
    const key = Buffer.from(name, "latin1");
    if (shards.stateOf(slotOf(key)) !== SlotState.Elsewhere) continue;
    makeRoom();
    if (keyspace.remove(key, 0, key.length, timeMs)) changes.transferred(key, 0, key.length, "del");
  }
  const left = Math.max(hiddenKeys - sizeBefore + keyspace.size, 0);
  shards.update(
    endsCleanup === cleanupIndex ? { cleanupIndex: 0, hiddenKeys: 0 } : { hiddenKeys: left },
  );
  return 0;
}

function compareAttempts(one: MoveAttempt, other: MoveAttempt): number {
  return one.moveId - other.moveId || one.attempt - other.attempt;
}
