/**
 * Evaluates FILTER expressions of VSIM in redis-server and in Ferrite, and compares the results. COMPAT_SEEDS=n generates more
 * expressions, and COMPAT_FIRST_SEED=n sets the first seed. REWRITE=1 records the results that the unit tests replay.
 */
import { writeFileSync } from "node:fs";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import {
  answerOf,
  asSent,
  ATTRIBUTES,
  readRecording,
  RECORDING,
} from "../../packages/node/test/engine/commands/vector-set/recorded-filters.ts";
import { readReply } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { FilterGenerator } from "./filter-generator.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import type { Session } from "./target.ts";

const missing = missingRedis();
const SEEDS = Number(process.env["COMPAT_SEEDS"] ?? scaled(2000));
const FIRST_SEED = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const RECORDED = 600;
const AT_ONCE = 500;

describe.skipIf(missing !== null)("VSIM FILTER expressions", () => {
  let redis: RedisServer;
  let session: Session;

  beforeAll(async () => {
    redis = await startRedis();
    session = await redis.target.open(2);
    const vector = ["VALUES", "2", "1", "0"];
    const requests = ATTRIBUTES.map((attribute, index) =>
      encodeWords(["VADD", "set", ...vector, String(index), "SETATTR", attribute]),
    );
    const replies = await session.exchange(requests);
    expect(new Set(replies.map(String))).toEqual(new Set([":1\r\n"]));
  });

  afterAll(async () => {
    await session.close();
    await redis.stop();
  });

  async function askRedis(expressions: readonly string[]): Promise<readonly string[]> {
    const request = ["VSIM", "set", "VALUES", "2", "1", "0", "COUNT", "100", "TRUTH", "FILTER"];
    const requests = expressions.map((expression) => encodeWords([...request, expression]));
    const replies = await session.exchange(requests);
    return replies.map((reply) => {
      const { node } = readReply(reply)!;
      if (node.kind !== "aggregate") return asSent(node.text!);
      const found = node.items!.map((item) => Number(item.kind === "bulk" && item.text));
      return found.toSorted((left, right) => left - right).join(" ");
    });
  }

  function randomExpressions(first: number, count: number): readonly string[] {
    return Array.from({ length: count }, (_, index) =>
      new FilterGenerator(new Prng(first + index)).expression(),
    );
  }

  test("in the fixture file have recorded results that match those of redis-server 8", async () => {
    if (process.env["REWRITE"] === "1") {
      const expressions = [...new Set(randomExpressions(1, RECORDED * 2))].slice(0, RECORDED);
      const results = await askRedis(expressions);
      const lines = expressions.flatMap((text, index) => [text, results[index]]);
      writeFileSync(RECORDING, lines.map((line) => `${JSON.stringify(line)}\n`).join(""));
    }
    const recorded = readRecording();
    const results = await askRedis(recorded.map(({ expression }) => expression));
    expect(results).toEqual(recorded.map(({ answer }) => answer));
  });

  test("that are generated at random select the same elements in Ferrite and redis-server 8", async () => {
    for (let first = FIRST_SEED; first < FIRST_SEED + SEEDS; first += AT_ONCE) {
      const expressions = randomExpressions(first, AT_ONCE);
      const results = await askRedis(expressions);
      for (const [index, expression] of expressions.entries()) {
        const about = `seed ${first + index}: ${JSON.stringify(expression)}`;
        expect(answerOf(expression), about).toBe(results[index]);
      }
    }
  });
});
