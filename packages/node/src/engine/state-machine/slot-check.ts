/** Checks in apply that this shard owns the keys of a write. The receiving node's check may be outdated by then. */
import {
  CROSSSLOT,
  keyIndexes,
  NO_SLOT,
  sameSlot,
  SHARED,
  slotOfRequest,
  type RequestSlot,
} from "../commands/registry/request-slot.ts";
import type { CommandSpec } from "../commands/command.ts";
import { Argv } from "../resp/argv.ts";
import { isSending, SlotState, withoutIntactCopy, type ShardState } from "../shards/shard-state.ts";
import { slotOf } from "../shards/slots.ts";
import type { BatchReader } from "./batch.ts";
import { TransactionReader } from "./transaction-record.ts";
import type { Reply } from "../resp/reply.ts";
import type { WriteClient, WriteLookup } from "./write-client.ts";

const ONLY_FIRST_SHARD = "ERR only the first shard changes functions and search indexes";
export const SHARED_IN_TRANSACTION =
  "ERR a sharded cluster cannot change functions or search indexes inside a transaction";

/** Null if the request may run, its error, or its slot if the client must be redirected. */
export type SlotRefusal = string | number | null;

export function slotRefusal(shards: ShardState, slot: RequestSlot): SlotRefusal {
  if (typeof slot === "string") return slot;
  if (slot === NO_SLOT) return null;
  if (slot === SHARED) return shards.isSecondary ? ONLY_FIRST_SHARD : null;
  return shards.stateOf(slot) <= SlotState.Copying ? null : slot;
}

export function refuseSlot(
  refusal: string | number,
  reply: Reply,
  client: WriteClient | undefined,
  { buffer, recordStart, recordEnd }: BatchReader,
): void {
  if (typeof refusal === "string") reply.error(refusal);
  else if (client?.writeRedirected === undefined) reply.error("CLUSTERDOWN Hash slot not served");
  else client.writeRedirected(refusal, buffer.subarray(recordStart, recordEnd));
}

/**
 * Checks a write of a sharded cluster. If it may run, also records that keys being migrated, or the functions and
 * search indexes that all shards share, have changed.
 */
export function admitWrite(
  shards: ShardState,
  command: CommandSpec,
  argv: Argv,
  database: number,
): SlotRefusal {
  const slot = slotOfRequest(command, argv, database);
  const refusal = slotRefusal(shards, slot);
  if (refusal !== null) return refusal;
  if (slot === NO_SLOT) return null;
  if (slot === SHARED) definitionsChange(shards);
  else if (
    shards.onCopiedKeyChanged !== null &&
    shards.stateOf(slot as number) === SlotState.Copying
  ) {
    // Key events would miss writes such as XACK, so every named key counts as changed.
    for (const index of keyIndexes(command, argv)) shards.onCopiedKeyChanged(argv.latin1(index));
  }
  return null;
}

/** Like `admitWrite`, for keys that no argument names. They are byte strings. Returns false if a slot does not accept writes now. */
export function admitKeys(shards: ShardState, keys: readonly string[]): boolean {
  const states = keys.map((key) => shards.stateOf(slotOf(Buffer.from(key, "latin1"))));
  if (states.some((state) => state > SlotState.Copying)) return false;
  for (const [at, key] of keys.entries())
    if (states[at] === SlotState.Copying) shards.onCopiedKeyChanged?.(key);
  return true;
}

/**
 * The error for a command in a script, or null. `slot` combines the slots of the script's commands so far, including
 * this one.
 */
export function scriptRefusal(shards: ShardState, slot: RequestSlot): string | null {
  if (slot === CROSSSLOT)
    return "ERR Script attempted to access keys that do not hash to the same slot";
  const refusal = slotRefusal(shards, slot);
  return typeof refusal === "number"
    ? "ERR Script attempted to access a non local key in a cluster node script"
    : refusal;
}

function definitionsChange(shards: ShardState): void {
  shards.update({ definitionsRevision: shards.record!.definitionsRevision + 1 });
}

/**
 * A flush aborts an unfinished slot migration. An import that has received all keys cannot be aborted, because the
 * source may have given the slots away; its keys are flushed like this shard's own.
 */
export function noteFlush(shards: ShardState): void {
  const { outgoing, incoming } = shards.record!;
  shards.update({
    outgoing: isSending(outgoing) ? { ...outgoing, phase: "aborted" } : withoutIntactCopy(outgoing),
    incoming: incoming?.phase === "importing" ? { ...incoming, phase: "discarded" } : incoming,
    hiddenKeys: 0,
  });
  // Before feature level 12, a flush also drops the search indexes, which the other shards copy from the first one.
  if (!shards.isSecondary) definitionsChange(shards);
}

const reader = new TransactionReader();
const queued = new Argv();

/** The one slot of all keys that the valid transaction in `record[start, end)` watches or uses. */
export function slotOfTransaction(
  commands: Pick<WriteLookup, "lookup">,
  record: Buffer,
  start: number,
  end: number,
): RequestSlot {
  let slot: RequestSlot = NO_SLOT;
  reader.open(record, start, end);
  while (reader.nextWatched())
    slot = sameSlot(slot, slotOf(record, reader.keyStart, reader.keyEnd));
  while (reader.nextCommand(queued)) {
    const command = commands.lookup(queued);
    const next = command === null ? NO_SLOT : slotOfRequest(command, queued, reader.database);
    slot = sameSlot(slot, next === SHARED ? SHARED_IN_TRANSACTION : next);
  }
  return slot;
}
