/**
 * The RDB code has a fast path for 64-bit numbers with small values. These tests cover the boundaries between the fast and the
 * general path.
 */
import { describe, expect, it } from "vitest";
import { ListpackOutput, listpack } from "../../../src/engine/rdb/packed-rows.ts";
import { Evaluator } from "../commands/evaluator.ts";
import { request } from "../../server/redis/support/raw-client.ts";

function around(bits: readonly bigint[]): bigint[] {
  return bits.flatMap((bit) => [(1n << bit) - 1n, 1n << bit]);
}

describe("An integer of a listpack", () => {
  it("survives a round trip, in the fewest whole bytes", () => {
    const widths = [
      [127n, 1],
      [128n, 3],
      [-1n, 3],
      [32_767n, 3],
      [32_768n, 4],
      [-32_768n, 3],
      [-32_769n, 4],
      [8_388_607n, 4],
      [8_388_608n, 5],
      [2_147_483_647n, 5],
      [2_147_483_648n, 9],
      [-2_147_483_648n, 5],
      [-2_147_483_649n, 9],
      [2n ** 63n - 1n, 9],
      [-(2n ** 63n), 9],
    ] as const;
    const seen = widths.map(([integer]) => {
      const row = new ListpackOutput();
      row.integer(integer);
      const bytes = row.finish();
      return [BigInt([...listpack(bytes)].join()), bytes.length - 8];
    });
    expect(seen).toEqual(widths);
  });
});

describe("Stream IDs", () => {
  const halves = [0n, ...around([31n, 32n, 33n, 63n]), 2n ** 64n - 1n];

  it.each(halves)(
    "around 32-bit and 64-bit boundaries survive DUMP and RESTORE when the stream's first ID is 1-%d",
    (sequence) => {
      const evaluator = new Evaluator({ nowMs: () => 1 });
      const ask = (...words: string[]): Buffer => evaluator.run(Buffer.from(request(...words)));
      const ids = halves.slice(1).flatMap((ms) => halves.map((each) => `${ms}-${each}`));
      for (const id of [`1-${sequence}`, ...ids]) ask("XADD", "from", id, "field", "7");
      const payload = ask("DUMP", "from");
      const head = request("RESTORE", "to", "0").replace("*3", "*4");
      expect(String(evaluator.run(Buffer.concat([Buffer.from(head), payload])))).toBe("+OK\r\n");
      expect(String(ask("XLEN", "to"))).toBe(`:${ids.length + 1}\r\n`);
      expect(String(ask("XRANGE", "to", "-", "+"))).toBe(String(ask("XRANGE", "from", "-", "+")));
    },
  );
});
