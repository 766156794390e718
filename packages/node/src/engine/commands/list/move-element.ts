/** The shared implementation of LMOVE and RPOPLPUSH. */
import { ValueType, type EntryRef, type ListSide } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { reportElementRemoval } from "../removal-events.ts";
import { popEvent, pushEvent } from "./ranks.ts";

const NO_BYTES = Buffer.alloc(0);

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
  lists.read(source, from === "start" ? 0 : length - 1, 1, reply);
  // Rotating a list of one element must keep the key and its expiry.
  const staysAsItIs = source === destination && (from === to || length === 1);
  if (!staysAsItIs) move(context, source, from, to);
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
  const { argv, keyspace, nowMs } = context;
  const { lists } = keyspace;
  const moved = new CopiedElement();
  lists.take(source, from, 1, moved);
  const key = { buffer: argv.buffer, start: argv.starts[2], end: argv.ends[2] };
  const ref = keyspace.find(key.buffer, key.start, key.end, nowMs);
  if (ref === 0) lists.writer.beginNew(key, to, nowMs);
  else lists.writer.begin(ref, to);
  lists.writer.bulkRange(moved.bytes, 0, moved.bytes.length);
  lists.writer.end();
}

class CopiedElement {
  bytes: Buffer = NO_BYTES;

  bulkRange(buffer: Buffer, start: number, end: number): void {
    this.bytes = Buffer.from(buffer.subarray(start, end));
  }
}
