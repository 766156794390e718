/** The shared implementation of LMOVE and RPOPLPUSH. */
import { copyBytes, ValueType, type EntryRef, type ListSide } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { popEvent, pushEvent } from "./ranks.ts";

/** Holds an element that is moved, unless it is longer. */
const SHORT_ELEMENT = Buffer.alloc(1024);
const moved = {
  bytes: SHORT_ELEMENT,
  length: 0,
  bulkRange(buffer: Buffer, start: number, end: number): void {
    this.length = end - start;
    if (this.length > this.bytes.length) this.bytes = Buffer.allocUnsafe(this.length);
    copyBytes(buffer, start, end, this.bytes, 0);
  },
};

/** Pops an element from the list at argument 1, and pushes it to the list at argument 2. */
export function moveElement(context: WriteContext, from: ListSide, to: ListSide): void {
  const { keyspace, reply } = context;
  const { lists } = keyspace;
  const source = findOfType(context, 1, ValueType.List);
  if (source === OTHER_TYPE) return;
  if (source === 0) {
    reply.nullBulk();
    return;
  }
  const destination = findOfType(context, 2, ValueType.List);
  if (destination === OTHER_TYPE) return;
  const length = lists.length(source);
  // Rotating a list of one element must keep the key and its expiry.
  const staysAsItIs = source === destination && (from === to || length === 1);
  if (staysAsItIs) lists.read(source, from === "start" ? 0 : length - 1, 1, reply);
  else move(context, source, from, to);
  context.changed(2, KeyEvent.List, pushEvent(to));
  reportElementRemoval(
    context,
    1,
    KeyEvent.List,
    popEvent(from),
    length === 1 && source !== destination,
  );
}

function move(context: WriteContext, source: EntryRef, from: ListSide, to: ListSide): void {
  const { argv, keyspace, nowMs, reply } = context;
  const { lists } = keyspace;
  lists.take(source, from, 1, moved);
  reply.bulkRange(moved.bytes, 0, moved.length);
  const key = { buffer: argv.buffer, start: argv.starts[2], end: argv.ends[2] };
  const ref = keyspace.find(key.buffer, key.start, key.end, nowMs);
  if (ref === 0) lists.writer.beginNew(key, to, nowMs);
  else lists.writer.begin(ref, to);
  lists.writer.bulkRange(moved.bytes, 0, moved.length);
  lists.writer.end();
  moved.bytes = SHORT_ELEMENT;
}
