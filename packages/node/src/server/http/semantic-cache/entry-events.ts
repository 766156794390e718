/**
 * Encodes a cached response as server-sent events, in its original chunks:
 *
 *     data: {"hit":true,"id":"...","similarity":0.97,"exact_match":false}
 *
 *     data: {"part":"Within "}
 *
 *     data: {"part":"30 days."}
 *
 *     data: [DONE]
 */
import type { CacheEntry } from "../../../search/semantic-cache/entry-record.ts";

const END = "data: [DONE]\n\n";

/** `facts` is the first event: all fields but the text. `answer` is null for a miss. */
export function cacheEntryEvents(facts: object, answer: CacheEntry | null): Buffer {
  const parts = answer === null ? [] : partsOf(answer);
  const events = [facts, ...parts.map((part) => ({ part }))];
  return Buffer.from(events.map((event) => `data: ${JSON.stringify(event)}\n\n`).join("") + END);
}

function partsOf({ answer, partEnds }: CacheEntry): readonly string[] {
  if (partEnds.length === 0) return [answer];
  const bytes = Buffer.from(answer);
  return partEnds.map((end, at) => bytes.toString("utf8", at === 0 ? 0 : partEnds[at - 1], end));
}
