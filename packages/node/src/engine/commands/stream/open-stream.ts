/** How commands open a stream, and a consumer group of it. */
import { ValueType, type EntryRef } from "@ferrite/storage";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { KeyContext } from "../command.ts";
import { findOfType, findOfTypeToRead, OTHER_TYPE } from "../lookup.ts";
import { quotedArgument } from "../registry/refusal.ts";

/** Argument `index` as a key; 0 when there is none, OTHER_TYPE after a WRONGTYPE answer. */
export function openStream(context: KeyContext, index: number): EntryRef {
  return open(context, findOfType(context, index, ValueType.Stream));
}

/** `openStream` for a read: counts a hit or a miss. */
export function openStreamToRead(context: KeyContext, index: number): EntryRef {
  return open(context, findOfTypeToRead(context, index, ValueType.Stream));
}

/** The group that argument `index` names, in the stream that `ref` opened. */
export function openGroup(context: KeyContext, ref: EntryRef, index: number): boolean {
  if (ref === 0) return false;
  return context.keyspace.streams.group.open(new ArgumentRange().set(context.argv, index));
}

/** Writes down what became of a group, and of its stream. */
export function closeGroup({ argv, keyspace }: KeyContext, index: number): void {
  keyspace.streams.group.close(new ArgumentRange().set(argv, index));
  keyspace.streams.close();
}

/** "NOGROUP No such key 's' or consumer group 'g'", with more behind it for some. */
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
