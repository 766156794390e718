/** Writes name-value pairs as a map, which is a flat array in RESP2. */
import type { Reply } from "../../../engine/resp/reply.ts";

export type Fact = readonly [
  name: string,
  value: string | number | boolean | readonly string[] | null,
];

/** `extraPairs` is the number of further pairs that the caller writes afterwards. */
export function replyFacts(reply: Reply, facts: readonly Fact[], extraPairs = 0): void {
  reply.map(facts.length + extraPairs);
  for (const [name, value] of facts) {
    reply.bulkText(name);
    if (value === null) reply.nullBulk();
    else if (typeof value === "boolean") reply.boolean(value);
    else if (typeof value === "number") reply.integer(value);
    else if (typeof value === "string") reply.bulkText(value);
    else {
      reply.array(value.length);
      for (const text of value) reply.bulkText(text);
    }
  }
}
