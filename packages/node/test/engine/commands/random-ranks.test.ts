import { describe, expect, it } from "vitest";
import type { KeyContext } from "../../../src/engine/commands/command.ts";
import { drawRanks, REPEATED_DRAWS_MAX } from "../../../src/engine/commands/random-ranks.ts";
import { Argv } from "../../../src/engine/resp/argv.ts";
import { encodeMultibulk } from "../../../src/engine/resp/multibulk.ts";
import { Evaluator } from "./evaluator.ts";

/** A seeded random generator (Park and Miller). */
function seeded(): () => number {
  let state = 4711;
  return () => {
    state = (state * 48_271) % 0x7fffffff;
    return state / 0x7fffffff;
  };
}

function draw(random: () => number, count: number, length: number): number[] {
  const ranks: number[] = [];
  const context = { random, reply: { hasOverflowed: false } } as KeyContext;
  drawRanks(context, { count, length }, (rank) => ranks.push(rank));
  return ranks;
}

function request(line: string): Buffer {
  const argv = new Argv();
  argv.reset(Buffer.from(line));
  for (const { 0: word, index } of line.matchAll(/\S+/g)) argv.push(index, index + word.length);
  return encodeMultibulk(argv);
}

describe("The random positions (ranks) that commands such as SRANDMEMBER draw", () => {
  it.each([
    [0, 10],
    [1, 10],
    [3, 10],
    [4, 10],
    [9, 10],
    [10, 10],
    [50, 10],
    [3, 0],
  ])(
    "are distinct, sorted and uniformly distributed when %i are requested out of %i",
    (count, length) => {
      const random = seeded();
      const times = Array.from({ length }, () => 0);
      const rounds = 1000;
      for (let round = 0; round < rounds; round++) {
        const ranks = draw(random, count, length);
        expect(ranks).toEqual([...new Set(ranks)].toSorted((a, b) => a - b));
        expect(ranks).toHaveLength(Math.min(count, length));
        for (const rank of ranks) times[rank]++;
      }
      const expected = (rounds * Math.min(count, length)) / length;
      for (const drawn of times) expect(Math.abs(drawn - expected)).toBeLessThan(rounds * 0.06);
    },
  );

  it("may repeat if the count is negative", () => {
    const ranks = draw(seeded(), -3000, 3);
    expect(ranks).toHaveLength(3000);
    for (const rank of [0, 1, 2]) {
      expect(Math.abs(ranks.filter((drawn) => drawn === rank).length - 1000)).toBeLessThan(150);
    }
  });

  it.each(["SRANDMEMBER s", "HRANDFIELD h", "ZRANDMEMBER z"])(
    "are refused if a negative count asks for more than REPEATED_DRAWS_MAX: %s",
    (command) => {
      const evaluator = new Evaluator({ nowMs: () => 0 });
      for (const line of ["SADD s a", "HSET h a 1", "ZADD z 1 a"]) evaluator.run(request(line));
      const most = evaluator.run(request(`${command} -${REPEATED_DRAWS_MAX}`));
      expect(most.subarray(0, 10).toString()).toBe("*1048576\r\n");
      const more = evaluator.run(request(`${command} -${REPEATED_DRAWS_MAX + 1}`));
      expect(more.toString()).toBe("-ERR value is out of range\r\n");
    },
  );
});
