import type { KeyContext } from "../command.ts";

/** Answers with the attribute of the element that was found, or null. */
export function replyAttribute({ keyspace, reply }: KeyContext): void {
  const { buffer, attributeStart, attributeEnd } = keyspace.vectorSets;
  if (attributeStart === attributeEnd) reply.nullBulk();
  else reply.bulkRange(buffer, attributeStart, attributeEnd);
}
