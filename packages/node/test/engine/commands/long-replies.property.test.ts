/**
 * Long replies are encoded in batches straight from storage (see `string-rows.ts`). These tests check that they match what was
 * stored.
 */
import * as fc from "fast-check";
import { expect, test } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { Decoder } from "../../../src/engine/resp/decoder.ts";
import { RespReply } from "../../../src/engine/resp/encoder.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import type { ReadCommand } from "../../../src/engine/commands/command.ts";
import { KeyspaceClient } from "./keyspace-client.ts";

const digits = fc.string({ unit: fc.constantFrom(..."0123456789-.:,+".split("")), maxLength: 22 });
/**
 * Generates strings with lengths close to each threshold at which the storage format or the reply encoding changes. Some lengths
 * allow for the score that is stored with a sorted set member.
 */
const text = fc
  .tuple(fc.constantFrom(0, 3, 9, 61, 90, 98, 238, 246), fc.nat(3), fc.nat(999))
  .map(([length, more, number]) => `x${number}`.repeat(length + 2).slice(0, length + more));
const stems = fc.constantFrom("job:x", "x".repeat(40), "x".repeat(41));
const elements = stems.chain((stem) =>
  fc.array(
    fc.oneof(
      text,
      digits,
      digits.map((ending) => stem + ending),
    ),
    { minLength: 1, maxLength: 400, size: "max" },
  ),
);
const RUNS = { numRuns: scaled(60) };

test("LRANGE returns the elements of any range", async () => {
  await fc.assert(
    fc.property(elements, fc.nat(400), fc.nat(400), (pushed, start, stop) => {
      const client = new KeyspaceClient();
      client.send(["RPUSH", "list", ...pushed]);
      expect(client.ask("LRANGE list 0 -1")).toEqual(pushed);
      expect(client.ask(`LRANGE list ${start} ${stop}`)).toEqual(pushed.slice(start, stop + 1));
    }),
    RUNS,
  );
});

test("ZRANGE returns the members of any range, in both directions", async () => {
  await fc.assert(
    fc.property(elements, fc.nat(400), fc.nat(400), (added, start, stop) => {
      const members = [...new Set(added)];
      const client = new KeyspaceClient();
      client.send(["ZADD", "zset", ...members.flatMap((member, rank) => [String(rank), member])]);
      expect(client.ask("ZRANGE zset 0 -1")).toEqual(members);
      expect(client.ask(`ZRANGE zset ${start} ${stop}`)).toEqual(members.slice(start, stop + 1));
      expect(client.ask("ZRANGE zset 0 -1 REV")).toEqual(members.toReversed());
    }),
    RUNS,
  );
});

test("HGETALL of a small hash returns its fields and values in insertion order", async () => {
  const short = fc.oneof(text, digits).map((string) => string.slice(0, 64));
  const pairs = fc.uniqueArray(fc.tuple(short, short), {
    selector: ([field]) => field,
    minLength: 1,
    maxLength: 100,
    size: "max",
  });
  await fc.assert(
    fc.property(pairs, (fields) => {
      const client = new KeyspaceClient();
      client.send(["HSET", "hash", ...fields.flat()]);
      expect(client.ask("HGETALL hash")).toEqual(fields.flat());
    }),
    RUNS,
  );
});

test("an LRANGE reply that exceeds the client's output limit is marked as overflowed, and is not buffered beyond that limit", () => {
  const client = new KeyspaceClient();
  client.send(["RPUSH", "list", ...Array.from({ length: 20_000 }, (_, at) => `element ${at}.`)]);
  const request = encodeRequest(["LRANGE", "list", "0", "-1"]);
  const argv = new Argv();
  new Decoder().decode(request, 0, request.length, argv);
  const reply = new RespReply(undefined, () => 10_000);
  const { evaluator } = client;
  (evaluator.table.lookup(argv) as ReadCommand).run({ ...evaluator.context(), argv, reply });
  expect(reply.hasOverflowed).toBe(true);
  expect(reply.pendingBytes).toBeLessThan(10_000);
});
