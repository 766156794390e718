import type { SortedSetWalk } from "@ferrite/storage";
import { BulkRow } from "../bulk-row.ts";
import type { Reply } from "../../resp/reply.ts";

/**
 * Members alone, each followed by its score, or each with its score in an array of its own; bare: followed by its score, in an array
 * that has begun already.
 */
export type MemberForm = "alone" | "flat" | "pairs" | "bare";

const row = new BulkRow();

/** What WITHSCORES means in the client's protocol. */
export function memberForm(reply: Reply, withScores: boolean): MemberForm {
  if (!withScores) return "alone";
  return reply.protocol === 3 ? "pairs" : "flat";
}

/** Answers with the `count` members of a walk. */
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

/** Answers with the next member; false when there is none. */
export function replyMember(reply: Reply, walk: SortedSetWalk, form: MemberForm): boolean {
  if (!walk.next()) return false;
  if (form === "pairs") reply.array(2);
  reply.bulkRange(walk.buffer, walk.start, walk.end);
  if (form !== "alone") reply.double(walk.score);
  return true;
}
