import type { SortedSetWalk } from "@ferrite/storage";
import { BulkRow } from "../bulk-row.ts";
import type { Reply } from "../../resp/reply.ts";

/**
 * The layout of a reply: members only ("alone"), alternating with scores ("flat"), as [member, score] arrays ("pairs"),
 * or like "flat" inside an array that the caller has begun ("bare").
 */
export type MemberForm = "alone" | "flat" | "pairs" | "bare";

const row = new BulkRow();

export function memberForm(reply: Reply, withScores: boolean): MemberForm {
  if (!withScores) return "alone";
  return reply.protocol === 3 ? "pairs" : "flat";
}

/** Replies with the `count` members of an iterator. */
export function replyMembers(
  reply: Reply,
  members: { readonly walk: SortedSetWalk; readonly count: number },
  form: MemberForm,
): void {
  const { walk, count } = members;
  if (form !== "bare") reply.array(form === "flat" ? count * 2 : count);
  if (form !== "alone") {
    while (replyMember(reply, walk, form));
    return;
  }
  if (!walk.isReverse) return walk.readMembers(reply);
  row.begin(reply);
  while (walk.next()) row.add(walk.buffer, walk.start, walk.end);
  row.end();
}

/** Replies with the next member; false at the end. */
export function replyMember(reply: Reply, walk: SortedSetWalk, form: MemberForm): boolean {
  if (!walk.next()) return false;
  if (form === "pairs") reply.array(2);
  reply.bulkRange(walk.buffer, walk.start, walk.end);
  if (form !== "alone") reply.double(walk.score);
  return true;
}
