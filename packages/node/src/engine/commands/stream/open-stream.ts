/** Opens streams and consumer groups for the stream commands. */
import { ValueType, type EntryRef } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { KeyContext, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { quotedArgument } from "../registry/refusal.ts";

/** Opens the stream at key argument `index`. Returns 0 for a missing key, and OTHER_TYPE after a WRONGTYPE reply. */
export function openStream(context: KeyContext, index: number): EntryRef {
  return open(context, findOfType(context, index, ValueType.Stream));
}

/** `openStream` for a read: counts a hit or a miss. */
export function openStreamToRead(context: KeyContext, index: number): EntryRef {
  return open(context, findOfTypeToRead(context, index, ValueType.Stream));
}

/** Opens the group that argument `index` names in the open stream. Returns false if either is missing. */
export function openGroup(context: KeyContext, ref: EntryRef, index: number): boolean {
  if (ref === 0) return false;
  return context.keyspace.streams.group.open(new ArgumentRange().set(context.argv, index));
}

/** Writes back the changes to the open group and its stream. A command without a key event gives the name of its `change`. */
export function closeGroup(context: WriteContext, index: number, change?: string, key = 1): void {
  const { argv, keyspace } = context;
  keyspace.streams.group.close(new ArgumentRange().set(argv, index));
  keyspace.streams.close();
  if (change !== undefined) context.happened(key, KeyEvent.Silent, change);
}

/** "NOGROUP No such key 's' or consumer group 'g'". Some commands append to it. */
export function noGroup({ argv }: KeyContext, keyIndex: number, groupIndex: number): string {
  const key = quotedArgument(argv, keyIndex);
  return `NOGROUP No such key '${key}' or consumer group '${quotedArgument(argv, groupIndex)}'`;
}

/** "NOGROUP No such consumer group 'g' for key name 's'" */
export function noGroupOfKey({ argv }: KeyContext, keyIndex: number, groupIndex: number): string {
  const group = quotedArgument(argv, groupIndex);
  return `NOGROUP No such consumer group '${group}' for key name '${quotedArgument(argv, keyIndex)}'`;
}

function open({ keyspace }: KeyContext, ref: EntryRef): EntryRef {
  if (ref !== 0 && ref !== OTHER_TYPE) keyspace.streams.open(ref);
  return ref;
}

/** Creates and opens the stream at argument `index`. As in Redis, it keeps the limits on idempotent IDs that are now the default. */
export function makeStream({ argv, keyspace, nowMs }: WriteContext, index: number): void {
  const { streams, limits } = keyspace;
  streams.make(new ArgumentRange().set(argv, index), nowMs);
  const { durationSeconds, idsPerProducerMax } = streams.idempotentIds.summary();
  if (
    limits.idempotencySeconds !== durationSeconds ||
    limits.idempotentIdsMax !== idsPerProducerMax
  )
    streams.idempotentIds.reset(limits.idempotencySeconds, limits.idempotentIdsMax);
}
