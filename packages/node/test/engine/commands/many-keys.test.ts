/**
 * Tests writes with very many keys. A write is appended to the Raft log before it runs, so one that overflows the stack or the heap
 * would crash every node, and crash it again at every restart.
 */
import type { SetReader } from "@ferrite/storage";
import { expect, it } from "vitest";
import { encodeWords } from "../../../../../test/compat/requests.ts";
import { FIRST_OWN_READER, OWN_READERS_MAX } from "../../../src/engine/commands/set-readers.ts";
import { Evaluator } from "./evaluator.ts";

/** This is more keys than a JavaScript function call accepts as arguments. */
const COUNT = 200_000;
const named = (key: string): string[] => Array<string>(COUNT).fill(key);

it.each([
  ["SADD k a", "SUNIONSTORE d", ":1"],
  ["SADD k a", "SINTERSTORE d", ":1"],
  ["SADD k a", "SDIFFSTORE d", ":0"],
  ["SADD k a", `ZUNIONSTORE d ${COUNT}`, ":1"],
  ["ZADD k 1 a", `ZINTERSTORE d ${COUNT}`, ":1"],
  ["TDIGEST.CREATE k", `TDIGEST.MERGE d ${COUNT}`, "+OK"],
])("After %s, %s accepts 200,000 keys", (first, command, expected) => {
  const evaluator = new Evaluator({ nowMs: () => 1 });
  evaluator.run(encodeWords(first.split(" ")));
  const { sets } = evaluator.keyspace;
  const open = sets.open.bind(sets);
  const readers = new Set<SetReader>();
  sets.open = (ref, place) => {
    const reader = open(ref, place);
    readers.add(reader);
    return reader;
  };
  const reply = evaluator.run(encodeWords([...command.split(" "), ...named("k")]));
  expect(reply.toString()).toBe(`${expected}\r\n`);
  expect(readers.size).toBeLessThanOrEqual(FIRST_OWN_READER + OWN_READERS_MAX);
});
