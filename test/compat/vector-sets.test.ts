/**
 * Sends random vector set requests to redis-server and to Ferrite. Every reply is compared: strings byte for byte, and numbers
 * within a floating-point tolerance. COMPAT_SEEDS=n runs more seeds.
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { scaled } from "../depth.ts";
import { readReply, type ReplyNode } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { Prng } from "./prng.ts";
import { missingRedis, startRedis, type RedisServer } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { TableTarget } from "./table-target.ts";
import { ELEMENTS, FORMS, VectorSetRequests } from "./vector-set-requests.ts";

const missing = missingRedis();
const SEEDS = Number(process.env["COMPAT_SEEDS"] ?? scaled(100));
const FIRST_SEED = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);
const REQUESTS = 100;
/**
 * Numbers cannot be compared exactly: a sum of floats depends on the order of the additions, and the last of 17 digits depends on
 * the printing algorithm.
 */
const TOLERANCE = 2e-6;

describe.skipIf(missing !== null)("redis-server 8 and Ferrite", () => {
  let redis: RedisServer;

  beforeAll(async () => {
    redis = await startRedis();
  });

  afterAll(async () => {
    await redis.stop();
  });

  test.each([2, 3] as const)(
    "give the same replies to vector set commands in RESP%i",
    async (protocol) => {
      const theirs = await redis.target.open(protocol);
      const ours = await new TableTarget().open(protocol);
      for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS; seed++) {
        await Promise.all([theirs.clear(), ours.clear()]);
        const requests = new VectorSetRequests(new Prng(seed));
        const words = Array.from({ length: REQUESTS }, () => requests.next());
        const encoded = words.map(encodeWords);
        const [expected, actual] = [await theirs.exchange(encoded), await ours.exchange(encoded)];
        for (const [index, reply] of expected.entries()) {
          const about = `seed ${seed}, request ${index}: ${JSON.stringify(words[index].map(String))}`;
          const isSearch = words[index][0] === "VSIM";
          const [left, right] = [reply, actual[index]].map(nodeOf);
          expect(isSearch ? byName(right) : right, about).toEqual(
            matching(isSearch ? byName(left) : left, isSearch ? byName(right) : right),
          );
        }
      }
    },
  );

  test("hold the same vectors and attributes after Ferrite restores Redis's DUMP of a vector set", async () => {
    const theirs = await redis.target.open(2);
    const ours = await new TableTarget().open(2);
    for (let seed = FIRST_SEED; seed < FIRST_SEED + SEEDS / 5; seed++) {
      await Promise.all([theirs.clear(), ours.clear()]);
      const requests = new VectorSetRequests(new Prng(seed));
      const words = Array.from({ length: REQUESTS }, () => requests.next());
      await theirs.exchange(words.map(encodeWords));
      for (const key of FORMS.map((form) => form.key)) {
        const [dump] = await theirs.exchange([encodeWords(["DUMP", key])]);
        const { node } = readReply(dump)!;
        if (node.kind === "aggregate" || node.text === null) continue;
        const payload = Buffer.from(node.text, "latin1");
        const [restored] = await ours.exchange([encodeWords(["RESTORE", key, "0", payload])]);
        expect(String(restored)).toBe("+OK\r\n");
        // Redis can miscount attributes, and DUMP omits them all when that count is zero. Restore the payload in Redis too, so that
        // both sides hold the same data.
        await theirs.exchange([encodeWords(["RESTORE", key, "0", payload, "REPLACE"])]);
        const reads = ELEMENTS.flatMap((element) => [
          encodeWords(["VEMB", key, element, "RAW"]),
          encodeWords(["VGETATTR", key, element]),
        ]);
        const actual = (await ours.exchange(reads)).map(nodeOf);
        const expected = (await theirs.exchange(reads)).map(nodeOf);
        const near = expected.map((reply, at) => matching(reply, actual[at]));
        expect(actual, `seed ${seed}`).toEqual(near);
      }
    }
  });
});

function nodeOf(raw: Buffer): ReplyNode {
  return readReply(raw)!.node;
}

/** Sorts the results by element name, each with its score and attribute, because the order of ties is unspecified. */
function byName(node: ReplyNode): ReplyNode {
  if (node.kind !== "aggregate" || node.items === null || node.items.length === 0) return node;
  const { items, type } = node;
  const names = new Set(items.flatMap((item, at) => (at % 2 === 0 ? [JSON.stringify(item)] : [])));
  const isPairs = type === "%" || names.size === items.length / 2;
  const size = isPairs ? 2 : 3;
  const groups = Array.from({ length: Math.ceil(items.length / size) }, (_, place) =>
    items.slice(place * size, (place + 1) * size),
  );
  const key = (group: readonly ReplyNode[]): string => JSON.stringify(group[0]);
  return { ...node, items: groups.toSorted((a, b) => (key(a) < key(b) ? -1 : 1)).flat() };
}

/** Returns `expected`, with each number replaced by the one in `actual` if the two are within TOLERANCE. */
function matching(expected: ReplyNode, actual: ReplyNode): ReplyNode {
  if (expected.kind === "aggregate") {
    if (actual.kind !== "aggregate" || expected.items?.length !== actual.items?.length) {
      return expected;
    }
    const items = expected.items?.map((item, at) => matching(item, actual.items![at])) ?? null;
    return { ...expected, items };
  }
  if (actual.kind === "aggregate" || expected.text === null || actual.text === null) {
    return expected;
  }
  const [left, right] = [Number(expected.text), Number(actual.text)];
  const isNear = Math.abs(left - right) <= TOLERANCE * Math.max(Math.abs(left), Math.abs(right), 1);
  return isNear && expected.text !== "" ? { ...expected, text: actual.text } : expected;
}
