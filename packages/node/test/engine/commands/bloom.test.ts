/** Tests the Bloom filter (BF.*) commands. The expected sizes and non-error replies come from RedisBloom's documentation and tests. */
import { array, assert, constantFrom, integer, property, string } from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { KeyspaceClient, type Answer } from "./keyspace-client.ts";

const WRONG_TYPE = "-WRONGTYPE Operation against a key holding the wrong kind of value";

function numbered(count: number): string[] {
  return Array.from({ length: count }, (_, index) => String(index));
}

/** All chunks that BF.SCANDUMP returns. */
function dumped(
  { evaluator }: KeyspaceClient,
  key: string,
): readonly (readonly [string, Buffer])[] {
  const pieces: (readonly [string, Buffer])[] = [];
  let iterator = "0";
  for (;;) {
    const reply = evaluator.run(Buffer.from(`BF.SCANDUMP ${key} ${iterator}\r\n`));
    const [, next = "", length = ""] =
      /^\*2\r\n:(\d+)\r\n\$(\d+)\r\n/u.exec(reply.toString("latin1")) ?? [];
    if (next === "0") return pieces;
    iterator = next;
    pieces.push([next, Buffer.from(reply.subarray(reply.length - 2 - Number(length), -2))]);
  }
}

describe("BF commands", () => {
  const lines: readonly (readonly [string, Answer])[] = [
    ["BF.RESERVE k 0.001 100", "OK"],
    [
      "BF.INFO k",
      [
        "Capacity",
        100,
        "Size",
        296,
        "Number of filters",
        1,
        "Number of items inserted",
        0,
        "Expansion rate",
        2,
      ],
    ],
    ["BF.INFO k capacity", [100]],
    ["BF.INFO k SIZE", [296]],
    ["BF.INFO k FILTERS", [1]],
    ["BF.INFO k ITEMS", [0]],
    ["BF.INFO k EXPANSION", [2]],
    ["BF.INFO k WRONG", "-Invalid information value"],
    ["BF.INFO k SIZE ITEMS", "-ERR wrong number of arguments for 'bf.info' command"],
    ["BF.INFO none", "-ERR not found"],
    ["BF.RESERVE k 0.001 100", "-ERR item exists"],
    ["BF.ADD k a", 1],
    ["BF.ADD k a", 0],
    ["BF.MADD k a b c b", [0, 1, 1, 0]],
    ["BF.EXISTS k a", 1],
    ["BF.EXISTS k z", 0],
    ["BF.MEXISTS k a z", [1, 0]],
    ["BF.MEXISTS none a z", [0, 0]],
    ["BF.EXISTS none a", 0],
    ["BF.CARD k", 3],
    ["BF.CARD none", 0],
    ["BF.ADD made a", 1],
    ["BF.INFO made SIZE", [240]],
    ["TYPE k", "MBbloom--"],
    ["OBJECT ENCODING k", "raw"],
    ["BF.RESERVE fixed 0.01 3 NONSCALING", "OK"],
    ["BF.INFO fixed EXPANSION", [null]],
    ["BF.MADD fixed 0 1 2 0 extra more", [1, 1, 1, 0, "-ERR non scaling filter is full"]],
    ["BF.ADD fixed extra", "-ERR non scaling filter is full"],
    ["BF.RESERVE still 0.01 3 EXPANSION 0", "OK"],
    ["BF.INFO still EXPANSION", [null]],
    ["BF.INSERT new ERROR 0.001 CAPACITY 50000 EXPANSION 4 ITEMS foo foo", [1, 0]],
    ["BF.INFO new SIZE", [98_976]],
    [
      "BF.DEBUG new",
      [
        "size:1",
        "bytes:98880 bits:791040 hashes:11 hashwidth:64 capacity:50000 size:1 ratio:0.0005",
      ],
    ],
    ["BF.DEBUG none", "-ERR not found"],
    ["BF.INFO new EXPANSION", [4]],
    ["BF.INSERT new NOCREATE ITEMS bar", [1]],
    ["BF.INSERT once NONSCALING CAPACITY 1 ITEMS bar", [1]],
    ["BF.INFO once EXPANSION", [null]],
    ["BF.INSERT none NOCREATE ITEMS bar", "-ERR not found"],
    ["BF.INSERT none EXPANSION 0 ITEMS bar", "-Bad argument received"],
    ["BF.INSERT none ERROR 1 ITEMS bar", "-Bad argument received"],
    ["BF.INSERT none CAPACITY 0 ITEMS bar", "-Bad argument received"],
    ["BF.INSERT none ERROR big ITEMS bar", "-Bad error rate"],
    ["BF.INSERT none CAPACITY 0.3 ITEMS bar", "-Bad capacity"],
    ["BF.INSERT none EXPANSION big ITEMS bar", "-Bad expansion"],
    ["BF.INSERT none WHAT ITEMS bar", "-Unknown argument received"],
    ["BF.INSERT none NOCREATE ITEMS", "-ERR wrong number of arguments for 'bf.insert' command"],
    ["BF.INSERT none NOCREATE CAPACITY", "-ERR wrong number of arguments for 'bf.insert' command"],
    ["BF.RESERVE n blah 10", "-ERR bad error rate"],
    ["BF.RESERVE n 0 10", "-ERR (0 < error rate range < 1) "],
    ["BF.RESERVE n 1 10", "-ERR (0 < error rate range < 1) "],
    ["BF.RESERVE n 0.1 blah", "-ERR bad capacity"],
    ["BF.RESERVE n 0.1 0", "-ERR (capacity should be larger than 0)"],
    ["BF.RESERVE n 0.1 10 EXPANSION", "-ERR no expansion"],
    ["BF.RESERVE n 0.1 10 EXPANSION str", "-ERR bad expansion"],
    ["BF.RESERVE n 0.1 10 EXPANSION 32769", "-ERR bad expansion"],
    ["BF.RESERVE n 0.1 10 EXPANSION 2 NONSCALING", "-Nonscaling filters cannot expand"],
    [
      "BF.RESERVE n 0.1 10 NONSCALING NONSCALING NONSCALING NONSCALING",
      "-ERR wrong number of arguments for 'bf.reserve' command",
    ],
    [
      "BF.RESERVE n 0.01 9223372036854775807",
      "-ERR could not create filter: it would take more than 64 MiB",
    ],
    ["EXISTS n none", 0],
    ["BF.SCANDUMP k str", "-Second argument must be numeric"],
    ["BF.SCANDUMP none 0", "-ERR not found"],
    ["BF.SCANDUMP k -1", [0, ""]],
    ["BF.LOADCHUNK k str data", "-ERR Second argument must be numeric"],
    ["BF.LOADCHUNK none 1 data", "-ERR received bad data"],
    ["BF.LOADCHUNK none 2 data", "-ERR not found"],
    ["BF.LOADCHUNK k 2 data", "-ERR received bad data"],
    ["BF.LOADCHUNK k 100000 data", "-ERR invalid offset - no link found"],
    ["BF.LOADCHUNK k 203 data", "-ERR invalid chunk - Too big for current filter"],
    ["SET s v", "OK"],
    ["BF.ADD s a", WRONG_TYPE],
    ["BF.RESERVE s 0.1 10", WRONG_TYPE],
    ["BF.INSERT s ITEMS a", WRONG_TYPE],
    ["BF.CARD s", WRONG_TYPE],
    ["BF.INFO s", WRONG_TYPE],
    ["BF.SCANDUMP s 0", WRONG_TYPE],
    ["BF.LOADCHUNK s 1 data", WRONG_TYPE],
    ["BF.EXISTS s a", 0],
  ];

  it("give the expected replies to a sequence of requests", () => {
    const client = new KeyspaceClient();
    for (const [line, expected] of lines) expect(client.ask(line), line).toEqual(expected);
  });

  it("reply with booleans and maps in RESP3", () => {
    const client = new KeyspaceClient();
    client.protocol = 3;
    expect(client.ask("BF.ADD k a")).toBe(true);
    expect(client.ask("BF.MADD k a b")).toEqual([false, true]);
    expect(client.ask("BF.MEXISTS k a z")).toEqual([true, false]);
    expect(client.ask("BF.INFO k ITEMS")).toEqual(["Number of items inserted", 2]);
  });
});

describe("A Bloom filter", () => {
  it("grows to the same size, and reports the same item count, as a RedisBloom filter with the same items", () => {
    const client = new KeyspaceClient();
    for (const [errorRate, capacity, count, items, parts, size] of [
      ["0.01", 10, 100, 99, 4, 16 + 32 + 72 + 160],
      ["0.001", 100, 4000, 3997, 6, 200 + 432 + 936 + 2016 + 4320 + 9216],
    ] as const) {
      client.ask("DEL k");
      client.ask(`BF.RESERVE k ${errorRate} ${capacity}`);
      client.send(["BF.MADD", "k", ...numbered(count)]);
      expect(client.ask("BF.CARD k")).toBe(items);
      expect(client.ask("BF.INFO k FILTERS")).toEqual([parts]);
      expect(client.ask("BF.INFO k SIZE")).toEqual([32 + 64 * parts + size]);
    }
  });

  it("has no false negatives", async () => {
    await assert(
      property(
        array(string({ maxLength: 20 }), { minLength: 1, maxLength: 100 }),
        constantFrom("1", "2", "4"),
        integer({ min: 1, max: 50 }),
        constantFrom("0.0001", "0.01", "0.3"),
        (items, expansion, capacity, errorRate) => {
          const client = new KeyspaceClient();
          client.ask(`BF.RESERVE k ${errorRate} ${capacity} EXPANSION ${expansion}`);
          client.send(["BF.MADD", "k", ...items]);
          expect(client.send(["BF.MEXISTS", "k", ...items])).toEqual(items.map(() => 1));
        },
      ),
      { numRuns: scaled(50) },
    );
  });

  it.each([0.1, 0.01, 0.001])("has a false positive rate below %d", (errorRate) => {
    const client = new KeyspaceClient();
    client.ask(`BF.RESERVE k ${errorRate} 1024`);
    const [items, others] = [numbered(1024), numbered(11_264).slice(1024)];
    client.send(["BF.MADD", "k", ...items]);
    const wrong = client.send(["BF.MEXISTS", "k", ...others]) as readonly number[];
    expect(wrong.reduce((sum, each) => sum + each, 0)).toBeLessThan(others.length * errorRate);
  });

  it("is the same after BF.SCANDUMP and BF.LOADCHUNK", () => {
    const client = new KeyspaceClient();
    client.ask("BF.RESERVE k 0.01 10");
    client.send(["BF.MADD", "k", ...numbered(100)]);
    const pieces = dumped(client, "k");
    expect(pieces.map(([, bytes]) => bytes.length)).toEqual([20 + 4 * 53, 16, 32, 72, 160]);
    for (const [iterator, bytes] of pieces) {
      expect(client.send(["BF.LOADCHUNK", "copy", iterator, bytes])).toBe("OK");
    }
    expect(dumped(client, "copy")).toEqual(pieces);
    expect(client.ask("BF.INFO copy")).toEqual(client.ask("BF.INFO k"));
  });

  it("whose dumped header has a corrupt byte is either refused by BF.LOADCHUNK or loaded as a usable filter", () => {
    const client = new KeyspaceClient();
    client.ask("BF.RESERVE k 0.01 10");
    const [[, head]] = dumped(client, "k");
    for (let at = 0; at < head.length; at++) {
      const damaged = Buffer.from(head);
      damaged[at] ^= 0x80;
      const reply = client.send(["BF.LOADCHUNK", "damaged", "1", damaged]);
      if (reply === "OK") expect(client.ask("BF.ADD damaged a")).toBe(1);
      else expect(reply).toBe("-ERR received bad data");
      client.ask("DEL damaged");
    }
    expect(client.send(["BF.LOADCHUNK", "cut", "1", head.subarray(1)])).toBe(
      "-ERR received bad data",
    );
  });

  it("stops growing at 64 MiB, and at 1000 sub-filters", () => {
    const client = new KeyspaceClient();
    client.ask("BF.RESERVE k 0.5 1 EXPANSION 32768");
    expect(client.ask("BF.MADD k 0 1")).toEqual([1, 1]);
    const many = client.send(["BF.MADD", "k", ...numbered(40_000)]) as readonly Answer[];
    expect(many.at(-1)).toBe("-ERR the filter can not grow: it would take more than 64 MiB");
    client.ask("BF.RESERVE parts 0.5 1 EXPANSION 1");
    const parts = client.send(["BF.MADD", "parts", ...numbered(3000)]) as readonly Answer[];
    expect(parts.at(-1)).toBe("-ERR the filter can not grow: it has 1000 parts");
    expect(client.ask("BF.INFO parts FILTERS")).toEqual([1000]);
  });
});
