/** A set that a command makes of others. */
import type { ByteRange, MemberList } from "@ferrite/storage";
import { BUILT_COLLECTIONS_LEVEL } from "../../feature-level.ts";
import { ArgumentRange } from "../arguments/argument-range.ts";
import type { WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";

const destination = new ArgumentRange();

/**
 * Makes a set of what `find` takes, under the key of argument 1 and in the place of what is there, which Redis calls `event`, and
 * answers how many members it has. `find` returns false when it has answered itself.
 */
export function storeMembers(
  context: WriteContext,
  event: string,
  find: (take: (member: ByteRange) => void) => boolean,
): void {
  const { argv, keyspace, nowMs, reply } = context;
  const members = keyspace.sets.memberList();
  if (!find((member) => void members.add(member))) return;
  const key = destination.set(argv, 1);
  if (members.count > 0) {
    const mayBuild = context.featureLevel >= BUILT_COLLECTIONS_LEVEL;
    if (!mayBuild || !keyspace.sets.build(key, members, nowMs)) addEach(context, key, members);
    context.changed(1, KeyEvent.Set, event);
  } else if (keyspace.remove(key.buffer, key.start, key.end, nowMs)) {
    context.changed(1, KeyEvent.Generic, "del");
  }
  reply.integer(members.count);
}

function addEach({ keyspace, nowMs }: WriteContext, key: ByteRange, members: MemberList): void {
  keyspace.sets.edit(key, 0, nowMs);
  for (let place = 0; place < members.count; place++) keyspace.sets.add(members.seek(place));
}
