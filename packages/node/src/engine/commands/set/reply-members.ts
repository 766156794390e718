/** Answers of which nobody knows how long they are before the last member is found. */
import type { SetReader } from "@ferrite/storage";
import { BulkRow } from "../bulk-row.ts";
import type { KeyContext } from "../command.ts";

const row = new BulkRow();

/** Answers with what `find` takes, unless it returns false, having answered itself. */
export function replyFound(
  { reply }: KeyContext,
  find: (take: (member: SetReader) => void) => boolean,
): void {
  let count = 0;
  const begin = reply.beginSet();
  row.begin(reply);
  const isFound = find((member) => {
    row.add(member.buffer, member.start, member.end);
    count++;
  });
  row.end();
  if (isFound) reply.endSet(begin, count);
}
