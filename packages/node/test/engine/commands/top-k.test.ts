/** Tests the TOPK.* commands. The expected non-error replies come from RedisBloom's documentation and tests. */
import { array, assert, integer, property } from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { KeyspaceClient, type Answer } from "./keyspace-client.ts";

const WRONG_TYPE = "-WRONGTYPE Operation against a key holding the wrong kind of value";
const WRONG_INCREMENT =
  "-TopK: increment must be an integer greater or equal to 0                            and smaller or equal to 100,000";
/** Makes the random generator return a value so high that no counter ever decays. */
const noDecay = { random: () => 0.999 };

describe("TOPK commands", () => {
  const lines: readonly (readonly [string, Answer])[] = [
    ["TOPK.RESERVE k 3 10 3 1", "OK"],
    ["TOPK.INCRBY k bar 3 baz 6 42 2", [null, null, null]],
    ["TOPK.INCRBY k 42 8 xyzzy 4", [null, "bar"]],
    ["TOPK.COUNT k bar baz 42 xyzzy 4", [3, 6, 10, 4, 0]],
    ["TOPK.QUERY k bar baz", [0, 1]],
    ["TOPK.INCRBY k foo -5", [WRONG_INCREMENT]],
    ["TOPK.INCRBY k 42 1 foo 100001 baz 1", [null, WRONG_INCREMENT]],
    ["TOPK.LIST k WITHCOUNT", ["42", 11, "baz", 6, "xyzzy", 4]],
    ["TOPK.INFO k", ["k", 3, "width", 10, "depth", 3, "decay", "1"]],
    ["TYPE k", "TopK-TYPE"],
    ["TOPK.RESERVE k 3", "-TopK: key already exists"],
    ["TOPK.RESERVE d 3", "OK"],
    ["TOPK.INFO d", ["k", 3, "width", 8, "depth", 7, "decay", "0.9"]],
    ["TOPK.ADD d foo bar baz 42 foo bar baz", [null, null, null, null, null, null, null]],
    ["TOPK.ADD d foo baz 42 foo", [null, null, null, null]],
    ["TOPK.ADD d foo bar baz foo", [null, null, null, null]],
    ["TOPK.LIST d", ["foo", "baz", "bar"]],
    ["TOPK.LIST d withcount", ["foo", 6, "baz", 4, "bar", 3]],
    ["TOPK.LIST d what", "-WITHCOUNT keyword expected"],
    ["TOPK.LIST d WITHCOUNT x", "-ERR wrong number of arguments for 'topk.list' command"],
    ["TOPK.INCRBY d foo", "-ERR wrong number of arguments for 'topk.incrby' command"],
    ["TOPK.INCRBY d foo 1 bar", "-ERR wrong number of arguments for 'topk.incrby' command"],
    ["TOPK.RESERVE n 3 8", "-ERR wrong number of arguments for 'topk.reserve' command"],
    ["TOPK.RESERVE n 0", "-TopK: invalid k"],
    ["TOPK.RESERVE n 4294967296 1 1 0.1", "-TopK: invalid k"],
    ["TOPK.RESERVE n 1 4294967296 1 0.1", "-TopK: invalid width"],
    ["TOPK.RESERVE n 1 1 0.9 0.1", "-TopK: invalid depth"],
    ["TOPK.RESERVE n 1 1 1 42", "-TopK: invalid decay value. must be '<= 1' & '> 0'"],
    ["TOPK.RESERVE n 1 1 1 0", "-TopK: invalid decay value. must be '<= 1' & '> 0'"],
    [
      "TOPK.RESERVE n 3 2000000000 200000000 1",
      "-ERR Insufficient memory to create topk data structure: it would take more than 64 MiB",
    ],
    ["TOPK.ADD n a", "-TopK: key does not exist"],
    ["TOPK.LIST n", "-TopK: key does not exist"],
    ["SET s v", "OK"],
    ["TOPK.RESERVE s 1", "-TopK: key already exists"],
    ["TOPK.ADD s a", WRONG_TYPE],
    ["TOPK.QUERY s a", WRONG_TYPE],
    ["TOPK.INFO s", WRONG_TYPE],
  ];

  it("give the expected replies to a sequence of requests", () => {
    const client = new KeyspaceClient(noDecay);
    for (const [line, reply] of lines) {
      // A new item may displace another, so only the length of these TOPK.ADD replies is checked. TOPK.LIST then verifies the
      // result.
      const actual = client.ask(line);
      if (line.startsWith("TOPK.ADD d"))
        expect(actual, line).toHaveLength((reply as Answer[]).length);
      else expect(actual, line).toEqual(reply);
    }
  });

  it("treat the empty string like any other item", () => {
    const client = new KeyspaceClient(noDecay);
    client.ask("TOPK.RESERVE k 3");
    expect(client.send(["TOPK.ADD", "k", ""])).toEqual([null]);
    expect(client.ask("TOPK.LIST k WITHCOUNT")).toEqual(["", 1]);
    expect(client.send(["TOPK.QUERY", "k", "", "a"])).toEqual([1, 0]);
    client.protocol = 3;
    expect(client.send(["TOPK.QUERY", "k", "", "a"])).toEqual([true, false]);
  });

  it("refuse an item that would take the structure beyond 64 MiB", () => {
    const client = new KeyspaceClient();
    client.ask("TOPK.RESERVE k 1");
    const long = Buffer.alloc(64 * 1024 * 1024);
    expect(client.send(["TOPK.ADD", "k", long, "a"])).toEqual([
      "-TopK: the item is too long: it would take more than 64 MiB",
      null,
    ]);
  });
});

it("A Top-K structure with enough counters lists the most frequent items with exact counts", async () => {
  await assert(
    property(array(integer({ min: 0, max: 15 }), { minLength: 1, maxLength: 300 }), (seen) => {
      const client = new KeyspaceClient(noDecay);
      client.ask("TOPK.RESERVE k 5 2000 4 0.9");
      const counts = new Map<string, number>();
      for (const each of seen) {
        // Items have different lengths, so that they move in memory when one is displaced.
        const item = "x".repeat(each);
        client.send(["TOPK.ADD", "k", item]);
        counts.set(item, (counts.get(item) ?? 0) + 1);
      }
      const listed = client.ask("TOPK.LIST k WITHCOUNT") as readonly Answer[];
      const numbers = listed.filter((_, index) => index % 2 === 1);
      const most = [...counts.values()].toSorted((one, other) => other - one).slice(0, 5);
      expect(numbers).toEqual(most);
      for (let index = 0; index < listed.length; index += 2) {
        expect(counts.get(String(listed[index]))).toBe(listed[index + 1]);
      }
    }),
    { numRuns: scaled(50) },
  );
});

it("A Top-K structure lists the most frequent item even if its counters collide and decay at random", () => {
  let state = 1;
  const random = (): number => {
    state = (state * 48_271) % 2_147_483_647;
    return state / 2_147_483_647;
  };
  const client = new KeyspaceClient({ random });
  client.ask("TOPK.RESERVE k 1 2 2 0.9");
  for (let round = 0; round < 300; round++)
    client.ask(`TOPK.ADD k often often often rare:${round}`);
  expect(client.ask("TOPK.LIST k")).toEqual(["often"]);
});

describe("A large increment with TOPK.INCRBY", () => {
  /**
   * Lets two items collide in a structure with one counter. Returns the second item's final count and the number of random draws,
   * both averaged over the rounds.
   */
  function collide(first: number, second: number, rounds: number) {
    let state = 1;
    let draws = 0;
    const random = (): number => {
      draws++;
      state = (state * 48_271) % 2_147_483_647;
      return state / 2_147_483_647;
    };
    const client = new KeyspaceClient({ random });
    let sum = 0;
    for (let round = 0; round < rounds; round++) {
      client.ask(`TOPK.RESERVE ${round} 3 1 1 0.9`);
      client.ask(`TOPK.INCRBY ${round} a ${first} b ${second}`);
      sum += (client.ask(`TOPK.COUNT ${round} b`) as readonly number[])[0];
    }
    return { mean: sum / rounds, draws: draws / rounds };
  }

  it("loses as much to counter decay as the same number of single increments would", () => {
    // Decrementing a counter from n takes 0.9^-n attempts on average, and the last attempt counts for the new item.
    const tries = (0.9 ** -10 - 1) * 10;
    expect(collide(10, 500, 3000).mean).toBeCloseTo(500 - tries + 1, 0);
  });

  it("draws about one random number per decrement of the colliding counter, not one per unit of the increment", () => {
    expect(collide(60, 100_000, 1).draws).toBe(60);
    expect(collide(1000, 100_000, 1)).toEqual({ mean: 0, draws: 1 });
  });
});
