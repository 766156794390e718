import type { ByteRange, MemberList } from "@ferrite/storage";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";

/**
 * Replaces the key of argument `index` by a sorted set of `members`, or deletes it if there are none, and replies with
 * their number. `event` is the keyspace event.
 */
export function storeMembers(
  context: WriteContext,
  index: number,
  event: string,
  members: MemberList,
): void {
  const { argv, keyspace, nowMs, reply } = context;
  const key = { buffer: argv.buffer, start: argv.starts[index], end: argv.ends[index] };
  if (members.count > 0) {
    const { sortedSets } = keyspace;
    if (!sortedSets.build(key, members, nowMs) && sortedSets.pack(key, members, nowMs) === 0)
      addEach(context, key, members);
    context.changed(index, KeyEvent.SortedSet, event);
  } else if (keyspace.remove(key.buffer, key.start, key.end, nowMs)) {
    context.changed(index, KeyEvent.Generic, "del");
  }
  reply.integer(members.count);
}

function addEach({ keyspace, nowMs }: WriteContext, key: ByteRange, members: MemberList): void {
  const { sortedSets } = keyspace;
  let ref = sortedSets.make(key, nowMs);
  for (let place = 0; place < members.count; place++) {
    const { buffer, start, end, score } = members.seek(place);
    sortedSets.find(ref, buffer, start, end);
    ref = sortedSets.put(ref, score);
  }
}
