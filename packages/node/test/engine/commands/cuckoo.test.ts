/** Tests the cuckoo filter (CF.*) commands. The expected sizes and non-error replies come from RedisBloom's documentation and tests. */
import { array, assert, boolean, constantFrom, integer, property, tuple } from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { KeyspaceClient, type Answer } from "./keyspace-client.ts";

const WRONG_TYPE = "-WRONGTYPE Operation against a key holding the wrong kind of value";

function numbered(count: number): string[] {
  return Array.from({ length: count }, (_, index) => String(index));
}

function factOf(client: KeyspaceClient, key: string, name: string): Answer {
  const info = client.ask(`CF.INFO ${key}`) as readonly Answer[];
  return info[info.indexOf(name) + 1];
}

describe("CF commands", () => {
  const lines: readonly (readonly [string, Answer])[] = [
    ["CF.RESERVE k 1000", "OK"],
    [
      "CF.INFO k",
      [
        "Size",
        1080,
        "Number of buckets",
        512,
        "Number of filters",
        1,
        "Number of items inserted",
        0,
        "Number of items deleted",
        0,
        "Bucket size",
        2,
        "Expansion rate",
        1,
        "Max iterations",
        20,
      ],
    ],
    ["CF.INFO none", "-ERR not found"],
    [
      "CF.DEBUG k",
      "bktsize:2 buckets:512 items:0 deletes:0 filters:1 max_iterations:20 expansion:1",
    ],
    ["CF.DEBUG none", "-ERR not found"],
    ["CF.RESERVE k 1000", "-ERR item exists"],
    ["CF.EXISTS k a", 0],
    ["CF.ADD k a", 1],
    ["CF.ADD k a", 1],
    ["CF.ADDNX k a", 0],
    ["CF.ADDNX k b", 1],
    ["CF.EXISTS k a", 1],
    ["CF.MEXISTS k a z b", [1, 0, 1]],
    ["CF.MEXISTS none a", [0]],
    ["CF.COUNT k a", 2],
    ["CF.COUNT none a", 0],
    ["CF.DEL k a", 1],
    ["CF.DEL k a", 1],
    ["CF.DEL k a", 0],
    ["CF.DEL none a", "-Not found"],
    ["TYPE k", "MBbloomCF"],
    ["OBJECT ENCODING k", "raw"],
    ["CF.ADD made a", 1],
    ["CF.RESERVE small 4 EXPANSION 0", "OK"],
    ["CF.INSERT small ITEMS 1 2 3 4 5 6", [1, 1, 1, 1, -1, -1]],
    ["CF.ADD small 7", "-Filter is full"],
    ["CF.ADDNX small 7", "-Filter is full"],
    ["CF.INSERTNX small ITEMS 1 7", [0, -1]],
    ["CF.INSERT new CAPACITY 10000 ITEMS foo foo", [1, 1]],
    ["CF.INSERTNX new NOCREATE ITEMS foo bar", [0, 1]],
    ["CF.INSERT none NOCREATE ITEMS foo", "-ERR not found"],
    ["CF.INSERT none CAPACITY str ITEMS foo", "-Bad capacity"],
    ["CF.INSERT none CAPACITY 3 ITEMS foo", "-Capacity must be at least (BucketSize * 2)"],
    ["CF.INSERT none WHAT ITEMS foo", "-Unknown argument received"],
    ["CF.INSERT none NOCREATE ITEMS", "-ERR wrong number of arguments for 'cf.insert' command"],
    [
      "CF.INSERTNX none NOCREATE CAPACITY",
      "-ERR wrong number of arguments for 'cf.insertnx' command",
    ],
    [
      "CF.INSERT none CAPACITY 1000000000 ITEMS foo",
      "-Could not create filter: it would take more than 64 MiB",
    ],
    ["CF.RESERVE n str", "-Bad capacity"],
    ["CF.RESERVE n 10 EXPANSION", "-ERR wrong number of arguments for 'cf.reserve' command"],
    ["CF.RESERVE n 1", "-Capacity must be at least (BucketSize * 2)"],
    ["CF.RESERVE n 10 BUCKETSIZE 0", "-BUCKETSIZE parameter needs to be a positive integer"],
    ["CF.RESERVE n 10 BUCKETSIZE str", "-Couldn't parse BUCKETSIZE"],
    ["CF.RESERVE n 1000 BUCKETSIZE 256", "-BUCKETSIZE parameter needs to be at most 255"],
    ["CF.RESERVE n 10 MAXITERATIONS 0", "-MAXITERATIONS parameter needs to be a positive integer"],
    ["CF.RESERVE n 10 MAXITERATIONS 65536", "-MAXITERATIONS parameter needs to be at most 65535"],
    ["CF.RESERVE n 10 EXPANSION -1", "-EXPANSION parameter needs to be a non-negative integer"],
    ["CF.RESERVE n 10 EXPANSION 32769", "-EXPANSION parameter needs to be at most 32768"],
    ["CF.RESERVE n 1000000000", "-Couldn't create Cuckoo Filter: it would take more than 64 MiB"],
    ["EXISTS n none", 0],
    ["CF.RESERVE empty 10", "OK"],
    ["CF.SCANDUMP empty 0", [0, null]],
    ["CF.SCANDUMP k str", "-Invalid position"],
    ["CF.SCANDUMP none 0", "-ERR not found"],
    ["CF.LOADCHUNK k 0 data", "-Invalid position"],
    ["CF.LOADCHUNK k 1 data", "-ERR item exists"],
    ["CF.LOADCHUNK none 1 data", "-Invalid header"],
    ["CF.LOADCHUNK none 5 data", "-ERR not found"],
    [`CF.LOADCHUNK none 1 ${"x".repeat(38)}`, "-Couldn't create filter!"],
    ["CF.LOADCHUNK k 1026 data", "-Couldn't load chunk!"],
    ["SET s v", "OK"],
    ["CF.ADD s a", WRONG_TYPE],
    ["CF.RESERVE s 10", WRONG_TYPE],
    ["CF.INSERT s ITEMS a", WRONG_TYPE],
    ["CF.INFO s", WRONG_TYPE],
    ["CF.LOADCHUNK s 1 data", WRONG_TYPE],
    ["CF.DEL s a", "-Not found"],
    ["CF.EXISTS s a", 0],
  ];

  it("give the expected replies to a sequence of requests", () => {
    const client = new KeyspaceClient();
    for (const [line, reply] of lines) expect(client.ask(line), line).toEqual(reply);
  });

  it("reply with booleans in RESP3, except for CF.INSERTNX", () => {
    const client = new KeyspaceClient();
    client.protocol = 3;
    expect(client.ask("CF.RESERVE k 4 EXPANSION 0")).toBe("OK");
    expect(client.ask("CF.ADD k 1")).toBe(true);
    expect(client.ask("CF.ADDNX k 1")).toBe(false);
    expect(client.ask("CF.INSERTNX k ITEMS 1 2")).toEqual([0, 1]);
    expect(client.ask("CF.INSERT k ITEMS 3 4 5")).toEqual([true, true, -1]);
    expect(client.ask("CF.DEL k 1")).toBe(true);
    expect(client.ask("CF.MEXISTS k 1 2")).toEqual([false, true]);
  });
});

describe("A cuckoo filter", () => {
  it.each([
    ["64 BUCKETSIZE 1", 18],
    ["64 BUCKETSIZE 2", 17],
    ["256 BUCKETSIZE 4 MAXITERATIONS 500", 4],
    ["64 EXPANSION 2", 5],
    ["64 EXPANSION 4 MAXITERATIONS 500", 3],
  ])(
    "reserved with %s grows to %d sub-filters for 1000 items, as it does in RedisBloom",
    (options, parts) => {
      const client = new KeyspaceClient();
      client.ask(`CF.RESERVE k ${options}`);
      for (const item of numbered(1000)) expect(client.ask(`CF.ADD k ${item}`)).toBe(1);
      expect(factOf(client, "k", "Number of filters")).toBe(parts);
      expect(client.send(["CF.MEXISTS", "k", ...numbered(1000)])).not.toContain(0);
    },
  );

  it("refuses to grow beyond 32 sub-filters", () => {
    const client = new KeyspaceClient();
    client.ask("CF.RESERVE k 4");
    for (const item of numbered(124)) expect(client.ask(`CF.ADD k ${item}`)).toBe(1);
    expect(client.ask("CF.ADD k 2048")).toBe("-Maximum expansions reached");
    const once = client.send(["CF.INSERT", "once", "CAPACITY", "4", "ITEMS", ...numbered(200)]);
    expect((once as readonly Answer[]).at(-1)).toBe(-1);
    expect(factOf(client, "once", "Number of filters")).toBe(32);
  });

  it("never undercounts, after any additions and deletions", async () => {
    const step = tuple(boolean(), integer({ min: 0, max: 40 }));
    await assert(
      property(
        array(step, { maxLength: 200 }),
        constantFrom("4", "16 EXPANSION 2", "8 BUCKETSIZE 4 MAXITERATIONS 2"),
        (steps, options) => {
          const client = new KeyspaceClient();
          const counts = new Map<number, number>();
          client.ask(`CF.RESERVE k ${options}`);
          for (const [isAdded, item] of steps) {
            const count = counts.get(item) ?? 0;
            // Skip deletions of absent items, because a cuckoo filter may then delete a different item with the same fingerprint.
            if (!isAdded && count === 0) continue;
            const reply = client.ask(`CF.${isAdded ? "ADD" : "DEL"} k ${item}`);
            if (reply !== 1) expect(reply).toMatch(/Maximum expansions|is full/);
            else counts.set(item, count + (isAdded ? 1 : -1));
          }
          for (const [item, count] of counts) {
            expect(client.ask(`CF.COUNT k ${item}`)).toBeGreaterThanOrEqual(count);
          }
          const all = [...counts.values()].reduce((sum, count) => sum + count, 0);
          expect(factOf(client, "k", "Number of items inserted")).toBe(all);
        },
      ),
      { numRuns: scaled(50) },
    );
  });

  it("shrinks when most items are deleted", () => {
    const client = new KeyspaceClient();
    client.ask("CF.RESERVE k 64 EXPANSION 2");
    for (const item of numbered(1000)) client.ask(`CF.ADD k ${item}`);
    for (const item of numbered(990)) expect(client.ask(`CF.DEL k ${item}`)).toBe(1);
    expect(factOf(client, "k", "Number of filters")).toBe(1);
    expect(factOf(client, "k", "Size")).toBe(40 + 16 + 64);
    const left = numbered(1000).slice(990);
    expect(client.send(["CF.MEXISTS", "k", ...left])).toEqual(left.map(() => 1));
  });

  it("is the same after CF.SCANDUMP and CF.LOADCHUNK", () => {
    const client = new KeyspaceClient();
    client.ask("CF.RESERVE k 64 EXPANSION 2");
    for (const item of numbered(300)) client.ask(`CF.ADD k ${item}`);
    let iterator = 0;
    for (;;) {
      const [next, piece] = client.ask(`CF.SCANDUMP k ${iterator}`) as readonly [
        number,
        string | null,
      ];
      if (next === 0 || piece === null) break;
      const bytes = Buffer.from(piece, "latin1");
      expect(client.send(["CF.LOADCHUNK", "copy", String(next), bytes])).toBe("OK");
      iterator = next;
    }
    expect(client.ask("CF.INFO copy")).toEqual(client.ask("CF.INFO k"));
    expect(client.send(["CF.MEXISTS", "copy", ...numbered(1000)])).toEqual(
      client.send(["CF.MEXISTS", "k", ...numbered(1000)]),
    );
  });
});
