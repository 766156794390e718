/** Tests the count-min sketch (CMS.*) commands. The expected non-error replies come from RedisBloom's documentation and tests. */
import { array, assert, integer, property, tuple } from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { KeyspaceClient, type Answer } from "./keyspace-client.ts";

const WRONG_TYPE = "-WRONGTYPE Operation against a key holding the wrong kind of value";

describe("CMS commands", () => {
  const lines: readonly (readonly [string, Answer])[] = [
    ["CMS.INITBYDIM k 2 2", "OK"],
    ["CMS.INCRBY k foo 10 bar 42", [10, 42]],
    ["CMS.QUERY k foo bar", [10, 42]],
    ["CMS.INFO k", ["width", 2, "depth", 2, "count", 52]],
    ["CMS.INCRBY k foo 0 bar 0", [10, 42]],
    ["CMS.INITBYDIM k 2 2", "-CMS: key already exists"],
    ["CMS.INITBYPROB p 0.001 0.01", "OK"],
    ["CMS.INFO p", ["width", 2000, "depth", 7, "count", 0]],
    ["CMS.INITBYPROB q 0.5 0.25", "OK"],
    ["CMS.INFO q", ["width", 4, "depth", 2, "count", 0]],
    ["TYPE k", "CMSk-TYPE"],
    ["CMS.INITBYDIM n 0 2", "-CMS: invalid width"],
    ["CMS.INITBYDIM n x 2", "-CMS: invalid width"],
    ["CMS.INITBYDIM n 2 0", "-CMS: invalid depth"],
    ["CMS.INITBYDIM n 16777216 1", "-CMS: invalid init arguments: it would take more than 64 MiB"],
    ["CMS.INITBYPROB n 1 0.1", "-CMS: invalid overestimation value"],
    ["CMS.INITBYPROB n x 0.1", "-CMS: invalid overestimation value"],
    ["CMS.INITBYPROB n 0.1 0", "-CMS: invalid prob value"],
    ["CMS.INCRBY n foo 1", "-CMS: key does not exist"],
    ["CMS.QUERY n foo", "-CMS: key does not exist"],
    ["CMS.INFO n", "-CMS: key does not exist"],
    ["CMS.INCRBY k foo 1 bar", "-ERR wrong number of arguments for 'cms.incrby' command"],
    ["CMS.INCRBY k foo 1 bar x", "-CMS: Cannot parse number"],
    ["CMS.INCRBY k foo 1 bar -1", "-CMS: Number cannot be negative"],
    ["CMS.QUERY k foo bar", [10, 42]],
    [
      "CMS.INCRBY k foo 4294967286 bar 9223372036854775000",
      ["-CMS: INCRBY overflow", "-CMS: INCRBY overflow"],
    ],
    ["CMS.QUERY k foo", [4_294_967_295]],
    ["CMS.INITBYDIM a 20 5", "OK"],
    ["CMS.INITBYDIM b 20 5", "OK"],
    ["CMS.INITBYDIM c 20 5", "OK"],
    ["CMS.INCRBY a x 21", [21]],
    ["CMS.INCRBY b x 21", [21]],
    ["CMS.MERGE c 2 a b", "OK"],
    ["CMS.QUERY c x", [42]],
    ["CMS.MERGE c 2 a b WEIGHTS 3 -1", "OK"],
    ["CMS.INFO c", ["width", 20, "depth", 5, "count", 42]],
    ["CMS.MERGE c 2 c a", "OK"],
    ["CMS.QUERY c x", [63]],
    ["CMS.MERGE c 2 a b WEIGHTS 1 -2", "-CMS: MERGE overflow"],
    ["CMS.MERGE c 1 a WEIGHTS 4294967296", "-CMS: MERGE overflow"],
    ["CMS.MERGE c 2 a b WEIGHTS 9007199254740993 -9007199254740992", "-CMS: MERGE overflow"],
    ["CMS.QUERY c x", [63]],
    ["CMS.MERGE c x a", "-CMS: invalid numkeys"],
    ["CMS.MERGE c 0 a", "-CMS: Number of keys must be positive"],
    ["CMS.MERGE c 2 a", "-CMS: wrong number of keys"],
    ["CMS.MERGE c 1 a WEIGHTS", "-CMS: wrong number of keys/weights"],
    ["CMS.MERGE c 1 a WEIGHTS x", "-CMS: invalid weight value"],
    ["CMS.MERGE c 1 none", "-CMS: key does not exist"],
    ["CMS.MERGE none 1 a", "-CMS: key does not exist"],
    ["CMS.MERGE c 1 p", "-CMS: width/depth is not equal"],
    ["SET s v", "OK"],
    ["CMS.INITBYDIM s 1 1", "-CMS: key already exists"],
    ["CMS.INCRBY s a 1", WRONG_TYPE],
    ["CMS.QUERY s a", WRONG_TYPE],
    ["CMS.MERGE c 1 s", WRONG_TYPE],
    ["CMS.INFO s", WRONG_TYPE],
  ];

  it("give the expected replies to a sequence of requests", () => {
    const client = new KeyspaceClient();
    for (const [line, reply] of lines) expect(client.ask(line), line).toEqual(reply);
  });
});

it("A count-min sketch never undercounts, and is exact if it is wide enough", async () => {
  const step = tuple(integer({ min: 0, max: 30 }), integer({ min: 0, max: 1000 }));
  await assert(
    property(array(step, { maxLength: 100 }), (steps) => {
      const client = new KeyspaceClient();
      client.ask("CMS.INITBYDIM narrow 5 2");
      client.ask("CMS.INITBYDIM wide 10000 5");
      const counts = new Map<number, number>();
      for (const [item, increment] of steps) {
        for (const key of ["narrow", "wide"]) client.ask(`CMS.INCRBY ${key} ${item} ${increment}`);
        counts.set(item, (counts.get(item) ?? 0) + increment);
      }
      for (const [item, count] of counts) {
        expect((client.ask(`CMS.QUERY narrow ${item}`) as number[])[0]).toBeGreaterThanOrEqual(
          count,
        );
        expect(client.ask(`CMS.QUERY wide ${item}`)).toEqual([count]);
      }
    }),
    { numRuns: scaled(50) },
  );
});
