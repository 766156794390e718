/** Tests `ferrite export` with vector sets: Redis 8 must be able to use them, and an export for Redis 7.0 must leave them out. */
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import type { NodeSession } from "../../packages/cli/src/connection/node-session.ts";
import { OneNode } from "../../packages/cli/test/user/one-node.ts";
import { RandomVectors } from "../../packages/node/test/engine/vectors/random-vectors.ts";
import { eventually } from "../e2e/harness/eventually.ts";
import { freePorts } from "../e2e/harness/free-ports.ts";
import { openSession } from "./key-contents.ts";
import { missingRedis, OLDER_REDIS_SERVER, startRedis } from "./redis-server.ts";

const DIMENSIONS = 48;
const ELEMENTS = 2000;
const QUERIES = 50;
/**
 * The VADD options of each vector set: one set for each quantization, one with reduced dimensions, and one whose vectors are all
 * equal.
 */
const SETS: Readonly<Record<string, readonly string[]>> = {
  bytes: ["Q8"],
  floats: ["NOQUANT", "M", "8"],
  bits: ["BIN"],
  reduced: ["Q8"],
  alike: ["Q8"],
};

const missing = missingRedis();

describe.skipIf(missing !== null)("The file that `ferrite export` writes", () => {
  let node: OneNode;
  let ours: NodeSession;
  const random = new RandomVectors(DIMENSIONS, 40, 8);

  beforeAll(async () => {
    node = await OneNode.start();
    ours = openSession(Number(node.port));
    // Retry, because a new cluster accepts BF.ADD only after it has raised its feature level (the cluster-wide version that enables
    // newer commands).
    await eventually(async () => expect(await ours.askOne("BF.ADD", "seen", "a")).toBe(1));
    await ours.ask([
      ["SET", "text", "1"],
      ["HSET", "hash", "a", "1", "b", "2"],
      ["HPEXPIREAT", "hash", "4102444800123", "FIELDS", "1", "a"],
      ["VADD", "small", "VALUES", "2", "0", "0", "zero"],
    ]);
    for (const [name, options] of Object.entries(SETS)) await fill(name, options);
  });
  afterAll(async () => {
    ours.close();
    await node.stop();
  });

  async function fill(name: string, options: readonly string[]): Promise<void> {
    const reduce = name === "reduced" ? ["REDUCE", "20"] : [];
    const first = random.next();
    const requests = Array.from({ length: ELEMENTS }, (_, at) => {
      const vector = bytesOf(name === "alike" ? first : random.next());
      const attribute = at % 3 === 0 ? ["SETATTR", `{"at":${at}}`] : [];
      return ["VADD", name, ...reduce, "FP32", vector, `e${at}`, ...options, ...attribute];
    });
    expect(new Set(await ours.ask(requests))).toEqual(new Set([1]));
  }

  async function exportFile(...options: string[]): Promise<Record<string, unknown>> {
    const path = join(node.directory, `leaving${options.join("")}.rdb`);
    const words = ["export", path, "--port", node.port, "--json", ...options];
    const { printed, errors } = await node.run(words);
    expect(errors).toBe("");
    return JSON.parse(printed.join("")) as Record<string, unknown>;
  }

  test("has vector sets that Redis 8 can search and modify", async () => {
    const exported = await exportFile();
    expect(exported).toMatchObject({ keys: 8, redis: "8.0", leftOutTypes: { "MBbloom--": 1 } });
    const [port] = await freePorts(1);
    const redis = await startRedis(port, exported["path"] as string);
    const theirs = openSession(port);
    try {
      // Retry, because Redis refuses DBSIZE while it loads the file.
      await eventually(async () => expect(await theirs.askOne("DBSIZE")).toBe(8));
      for (const name of Object.keys(SETS)) await compare(theirs, name);
      expect(await theirs.askOne("VEMB", "small", "zero")).toEqual(["0", "0"]);
      expect(await theirs.askOne("HPEXPIRETIME", "hash", "FIELDS", "1", "a")).toEqual([
        4_102_444_800_123,
      ]);
    } finally {
      theirs.close();
      await redis.stop();
    }
  });

  async function compare(theirs: NodeSession, name: string): Promise<void> {
    const same = [
      ["VCARD", name],
      ["VDIM", name],
      ["VEMB", name, "e7", "RAW"],
      ["VGETATTR", name, "e6"],
      ["VGETATTR", name, "e7"],
      // Search results are compared only for the Q8 set "bytes". Float scores may differ in the last digit, and binary vectors
      // produce ties.
      ...(name === "bytes" ? [["VSIM", name, "ELE", "e1", "COUNT", "20", "TRUTH"]] : []),
    ];
    expect(await theirs.ask(same), name).toEqual(await ours.ask(same));
    // Measure recall by score rather than by element, because elements may tie.
    let found = 0;
    for (let query = 0; query < QUERIES; query++) {
      const search = ["VSIM", name, "FP32", bytesOf(random.next()), "COUNT", "10", "WITHSCORES"];
      const [near, nearest] = await theirs
        .ask([search, [...search, "TRUTH"]])
        .then((replies) =>
          replies.map((reply) => (reply as readonly string[]).filter((_, at) => at % 2 === 1)),
        );
      found += near.filter((score, at) => score === nearest[at]).length;
    }
    expect(found / (QUERIES * 10), name).toBeGreaterThan(0.95);
    // Redis can modify the loaded graph: it removes links that Ferrite built, and adds new ones.
    const changes = Array.from({ length: 300 }, (_, at) => ["VREM", name, `e${at}`]);
    expect(new Set(await theirs.ask(changes))).toEqual(new Set([1]));
    const options = SETS[name];
    const added = ["VADD", name, ...(name === "reduced" ? ["REDUCE", "20"] : [])];
    const vector = bytesOf(random.next());
    expect(await theirs.ask([[...added, "FP32", vector, "new", ...options]])).toEqual([1]);
    expect(await theirs.askOne("VCARD", name)).toBe(ELEMENTS - 299);
  }

  test("loads into Redis 7.0 if it was exported with --for 7.0, and the export reports the keys that it left out", async () => {
    const exported = await exportFile("--for", "7.0");
    expect(exported).toMatchObject({
      keys: 1,
      redis: "5.0",
      leftOut: 8,
      leftOutTypes: { hash: 1, vectorset: 6, "MBbloom--": 1 },
    });
    const [port] = await freePorts(1);
    const redis = await startRedis(port, exported["path"] as string, [], OLDER_REDIS_SERVER);
    const theirs = openSession(port);
    try {
      expect(await theirs.askOne("KEYS", "*")).toEqual(["text"]);
    } finally {
      theirs.close();
      await redis.stop();
    }
  });
});

function bytesOf(vector: Float32Array): Buffer {
  return Buffer.from(vector.buffer, vector.byteOffset, vector.byteLength);
}
