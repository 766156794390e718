/** Lets SADD and ZADD write the first members of a new key at once. Each single insertion would scan all earlier ones. */
import type { MemberList } from "@ferrite/storage";
import { ArgumentRange } from "./arguments/argument-range.ts";
import type { KeyContext } from "./command.ts";

/** For fewer members, a list costs more than it saves. */
export const FIRST_MEMBERS_MIN = 8;

export interface MemberArguments {
  /** Member `i` is argument `first + i * step`, and has `scores[i]` if there are scores. */
  readonly first: number;
  readonly step: number;
  readonly scores?: readonly number[];
}

const member = new ArgumentRange();

/** Lists up to `most` members, and stops before the first repetition. */
export function firstMembers(
  { argv, keyspace }: KeyContext,
  { first, step, scores }: MemberArguments,
  most: number,
): MemberList {
  const count = Math.min(Math.ceil((argv.count - first) / step), most);
  const members = keyspace.sets.memberList(count);
  for (let at = 0; at < count; at++) {
    if (!members.add(member.set(argv, first + at * step), scores?.[at])) break;
  }
  return members;
}
