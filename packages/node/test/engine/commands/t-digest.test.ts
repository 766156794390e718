/** Tests the TDIGEST.* commands. The expected non-error replies come from RedisBloom's documentation and tests. */
import { assert, constantFrom, integer, property } from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { KeyspaceClient, type Answer } from "./keyspace-client.ts";

const WRONG_TYPE = "-WRONGTYPE Operation against a key holding the wrong kind of value";
const NO_KEY = "-ERR T-Digest: key does not exist";

function numbered(count: number): string[] {
  return Array.from({ length: count }, (_, index) => String(index + 1));
}

function numbersOf(reply: Answer): number[] {
  return (reply as readonly string[]).map(Number);
}

describe("TDIGEST commands", () => {
  const lines: readonly (readonly [string, Answer])[] = [
    ["TDIGEST.CREATE k COMPRESSION 1000", "OK"],
    ["TDIGEST.MIN k", "nan"],
    ["TDIGEST.MAX k", "nan"],
    ["TDIGEST.QUANTILE k 0.5", ["nan"]],
    ["TDIGEST.CDF k 1", ["nan"]],
    ["TDIGEST.RANK k 1", [-2]],
    ["TDIGEST.BYRANK k 1", ["nan"]],
    ["TDIGEST.TRIMMED_MEAN k 0.2 0.8", "nan"],
    ["TDIGEST.ADD k 1 2 2 3 3 3 4 4 4 4 5 5 5 5 5", "OK"],
    ["TDIGEST.MIN k", "1"],
    ["TDIGEST.MAX k", "5"],
    ["TDIGEST.RANK k 0 1 2 3 4 5 6", [-1, 0, 2, 4, 8, 12, 15]],
    ["TDIGEST.REVRANK k 0 1 2 3 4 5 6", [15, 14, 13, 10, 7, 2, -1]],
    [
      "TDIGEST.BYRANK k 15 14 10 9 6 5 3 2 1 0",
      ["inf", "5", "5", "4", "4", "3", "3", "2", "2", "1"],
    ],
    [
      "TDIGEST.BYREVRANK k 0 4 5 8 9 11 12 13 14 15",
      ["5", "5", "4", "4", "3", "3", "2", "2", "1", "-inf"],
    ],
    ["TDIGEST.QUANTILE k 1 0", ["5", "1"]],
    ["TDIGEST.RESET k", "OK"],
    ["TDIGEST.ADD k 1 1 1 1 1 1 1 1 1 5", "OK"],
    ["TDIGEST.TRIMMED_MEAN k 0.1 0.9", "1"],
    ["TDIGEST.TRIMMED_MEAN k 0.05 0.95", "1.4"],
    ["TYPE k", "TDIS-TYPE"],
    ["TDIGEST.CREATE k", "-ERR T-Digest: key already exists"],
    ["TDIGEST.CREATE n COMPRESSION", "-ERR wrong number of arguments for 'tdigest.create' command"],
    ["TDIGEST.CREATE n WHAT 100", "-ERR T-Digest: wrong keyword"],
    ["TDIGEST.CREATE n COMPRESSION a", "-ERR T-Digest: error parsing compression parameter"],
    [
      "TDIGEST.CREATE n COMPRESSION 0",
      "-ERR T-Digest: compression parameter needs to be a positive integer",
    ],
    [
      "TDIGEST.CREATE n COMPRESSION 1000000",
      "-ERR T-Digest: allocation failed: it would take more than 64 MiB",
    ],
    ["TDIGEST.ADD k 5 a", "-ERR T-Digest: error parsing val parameter"],
    ["TDIGEST.ADD k 5 -inf", "-ERR T-Digest: val parameter needs to be a finite number"],
    ["TDIGEST.QUANTILE k a", "-ERR T-Digest: error parsing quantile"],
    ["TDIGEST.QUANTILE k 1.1", "-ERR T-Digest: quantile should be in [0,1]"],
    ["TDIGEST.CDF k a", "-ERR T-Digest: error parsing cdf"],
    ["TDIGEST.RANK k a", "-ERR T-Digest: error parsing value"],
    ["TDIGEST.BYRANK k 0.5", "-ERR T-Digest: error parsing rank"],
    ["TDIGEST.BYREVRANK k -1", "-ERR T-Digest: rank needs to be non negative"],
    ["TDIGEST.TRIMMED_MEAN k a 1", "-ERR T-Digest: error parsing low_cut_percentile"],
    ["TDIGEST.TRIMMED_MEAN k 0 a", "-ERR T-Digest: error parsing high_cut_percentile"],
    [
      "TDIGEST.TRIMMED_MEAN k 0 2",
      "-ERR T-Digest: low_cut_percentile and high_cut_percentile should be in [0,1]",
    ],
    [
      "TDIGEST.TRIMMED_MEAN k 0.9 0.1",
      "-ERR T-Digest: low_cut_percentile should be lower than high_cut_percentile",
    ],
    ["TDIGEST.ADD n 1", NO_KEY],
    ["TDIGEST.INFO n", NO_KEY],
    ["TDIGEST.MERGE n x k", "-ERR T-Digest: error parsing numkeys"],
    ["TDIGEST.MERGE n 0 k", "-ERR T-Digest: numkeys needs to be a positive integer"],
    ["TDIGEST.MERGE n 2 k", "-ERR wrong number of arguments for 'tdigest.merge' command"],
    ["TDIGEST.MERGE n 1 k WHAT", "-ERR T-Digest: wrong keyword"],
    [
      "TDIGEST.MERGE n 1 k COMPRESSION",
      "-ERR wrong number of arguments for 'tdigest.merge' command",
    ],
    ["TDIGEST.MERGE n 1 k COMPRESSION a", "-ERR T-Digest: error parsing compression parameter"],
    [
      "TDIGEST.MERGE n 1 k COMPRESSION 1000000",
      "-ERR T-Digest: allocation of destination digest failed: it would take more than 64 MiB",
    ],
    ["TDIGEST.MERGE n 2 n n COMPRESSION 3", NO_KEY],
    ["EXISTS n", 0],
    ["SET s v", "OK"],
    ["TDIGEST.CREATE s", WRONG_TYPE],
    ["TDIGEST.ADD s 1", WRONG_TYPE],
    ["TDIGEST.MERGE s 1 k", WRONG_TYPE],
    ["TDIGEST.MERGE k 1 s", WRONG_TYPE],
    ["TDIGEST.MIN s", WRONG_TYPE],
  ];

  it("give the expected replies to a sequence of requests", () => {
    const client = new KeyspaceClient();
    for (const [line, reply] of lines) expect(client.ask(line), line).toEqual(reply);
  });
});

describe("A t-digest", () => {
  it("reports the same node counts and number of compressions as RedisBloom after 10,000 additions", () => {
    const client = new KeyspaceClient();
    client.ask("TDIGEST.CREATE k");
    for (const value of numbered(10_000)) client.ask(`TDIGEST.ADD k ${value}`);
    expect(client.ask("TDIGEST.INFO k")).toEqual(
      [
        ["Compression", 100],
        ["Capacity", 610],
        ["Merged nodes", 51],
        ["Unmerged nodes", 422],
        ["Merged weight", 9578],
        ["Unmerged weight", 422],
        ["Observations", 10_000],
        ["Total compressions", 17],
        ["Memory usage", 9840],
      ].flat(),
    );
  });

  it("takes its compression after a merge from the COMPRESSION option, or else from the existing destination, or else from the source with the highest compression", () => {
    const client = new KeyspaceClient();
    const compressionOf = (key: string): Answer =>
      (client.ask(`TDIGEST.INFO ${key}`) as Answer[])[1];
    const weightOf = (key: string): Answer => (client.ask(`TDIGEST.INFO ${key}`) as Answer[])[13];
    for (const [key, compression] of [
      ["to", 55],
      ["one", 100],
      ["two", 200],
    ] as const) {
      client.ask(`TDIGEST.CREATE ${key} COMPRESSION ${compression}`);
    }
    client.ask("TDIGEST.ADD one 1");
    client.send(["TDIGEST.ADD", "two", ...numbered(10)]);
    for (const [line, key, compression, weight] of [
      ["TDIGEST.MERGE new 2 one two", "new", 200, 11],
      ["TDIGEST.MERGE to 2 one two", "to", 55, 11],
      ["TDIGEST.MERGE to 1 to", "to", 55, 22],
      ["TDIGEST.MERGE to 1 one COMPRESSION 500", "to", 500, 23],
      ["TDIGEST.MERGE to 2 one two OVERRIDE", "to", 200, 11],
    ] as const) {
      expect(client.ask(line)).toBe("OK");
      expect([compressionOf(key), weightOf(key)], line).toEqual([compression, weight]);
    }
  });

  it("refuses a merge whose weight would overflow", () => {
    const client = new KeyspaceClient();
    client.ask("TDIGEST.CREATE k");
    client.send(["TDIGEST.ADD", "k", ...numbered(100)]);
    const replies = numbered(60).map(() => client.ask("TDIGEST.MERGE k 1 k"));
    expect(replies.at(0)).toBe("OK");
    expect(replies.at(-1)).toBe("-ERR T-Digest: overflow detected");
  });

  it("estimates quantiles and the CDF within 5%, and the minimum and maximum exactly", async () => {
    const seed = integer({ min: 1, max: 1_000_000 });
    const length = integer({ min: 1, max: 3000 });
    // Values are distinct, because the CDF is ambiguous at a run of equal values.
    const shape = constantFrom<(share: number) => number>(
      (share) => share * 1000 - 500,
      (share) => share ** 4,
    );
    await assert(
      property(seed, length, shape, (first, count, shaped) => {
        const values: number[] = [];
        for (let state = first; values.length < count;) {
          state = (state * 48_271) % 2_147_483_647;
          values.push(shaped(state / 2_147_483_647));
        }
        const client = new KeyspaceClient();
        client.ask("TDIGEST.CREATE k COMPRESSION 200");
        client.send(["TDIGEST.ADD", "k", ...values.map(String)]);
        const sorted = Float64Array.from(values).toSorted();
        expect(numbersOf(client.ask("TDIGEST.QUANTILE k 0 1"))).toEqual([sorted[0], sorted.at(-1)]);
        const shares = [0.01, 0.1, 0.25, 0.5, 0.75, 0.9, 0.99];
        const found = numbersOf(client.ask(`TDIGEST.QUANTILE k ${shares.join(" ")}`));
        for (const [index, share] of shares.entries()) {
          const at = (each: number): number =>
            sorted[Math.min(sorted.length - 1, Math.max(0, Math.floor(each)))];
          const tolerance = 2 + sorted.length / 20;
          expect(found[index]).toBeGreaterThanOrEqual(at(share * sorted.length - tolerance));
          expect(found[index]).toBeLessThanOrEqual(at(share * sorted.length + tolerance));
        }
        const [below] = numbersOf(client.send(["TDIGEST.CDF", "k", String(found[3])]));
        const less = sorted.filter((each) => each < found[3]).length;
        const tolerance = 2 / sorted.length + 0.05;
        expect(below).toBeGreaterThanOrEqual(less / sorted.length - tolerance);
        expect(below).toBeLessThanOrEqual(less / sorted.length + tolerance);
      }),
      { numRuns: scaled(30) },
    );
  });
});

describe("A t-digest of numbers near the largest double", () => {
  const LARGE = 2 ** 1017;

  /**
   * Creates the t-digest `k` with 101 numbers from -100 * factor to 100 * factor, and the t-digest `m` with each of these numbers
   * twice.
   */
  function filled(factor: number): KeyspaceClient {
    const client = new KeyspaceClient();
    client.ask("TDIGEST.CREATE k COMPRESSION 1");
    for (let at = 0; at <= 100; at++) {
      client.ask(`TDIGEST.ADD k ${(((at * 37) % 101) - 50) * 2 * factor}`);
    }
    client.ask("TDIGEST.MERGE m 2 k k");
    return client;
  }

  it.each(["k", "m"])(
    "gives the same results as a t-digest of small numbers, apart from the scale factor (key %s)",
    (key) => {
      const [small, large] = [1, LARGE].map((factor) => {
        const client = filled(factor);
        const values = ["QUANTILE @ 0 0.3 0.9 1", "BYRANK @ 0 7", "TRIMMED_MEAN @ 0.1 0.7"]
          .flatMap((line) => client.ask(`TDIGEST.${line.replace("@", key)}`))
          .map((value) => Number(value) / factor);
        const ranks = ["RANK", "REVRANK", "CDF"].map((name) =>
          client.ask(`TDIGEST.${name} ${key} ${-90 * factor} 0 ${60 * factor}`),
        );
        return { values, ranks };
      });
      expect(large).toEqual(small);
    },
  );
});

it("A t-digest with COMPRESSION 1 accepts a total weight of almost 2^53, and refuses a merge that would exceed it", () => {
  const client = new KeyspaceClient();
  client.ask("TDIGEST.CREATE k COMPRESSION 1");
  for (let round = 1; round <= 51; round++) {
    expect(client.ask(`TDIGEST.ADD k -${round} ${round}`)).toBe("OK");
    expect(client.ask("TDIGEST.MERGE k 1 k")).toBe("OK");
  }
  expect(client.ask("TDIGEST.RANK k 52")).toEqual([2 ** 53 - 4]);
  expect(client.ask("TDIGEST.QUANTILE k 0 1")).toEqual(["-51", "51"]);
  expect(client.ask("TDIGEST.MERGE k 1 k")).toBe("-ERR T-Digest: overflow detected");
});
