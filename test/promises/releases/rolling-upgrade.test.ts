/**
 * A cluster of the latest release gets a rolling upgrade under load, and can be rolled back until its feature level rises. Each version
 * leads a mixed cluster at some point (O13).
 */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import {
  FEATURE_LEVEL_MAX,
  RELEASED_LEVEL,
} from "../../../packages/node/src/engine/feature-level.ts";
import { TestCluster, until } from "../../e2e/harness/cluster.ts";
import { RespError, type RespValue } from "../../e2e/harness/resp-client.ts";
import { post } from "../stored-data/answers-life.ts";
import { LATEST_RELEASE, releasedProgram } from "./released-program.ts";
import { programsOf, Rollout, switchConsistency, type Version } from "./rollout.ts";

const LONG_SCRIPT = "for i = 1, 20000 do redis.call('INCR', 'steps') end return 1";

/** The old and the new version must apply these writes with the same result. */
const WRITES: readonly (readonly string[])[] = [
  ["HSETEX", "expiring", "EX", "100000", "FIELDS", "1", "field", "value"],
  ["RPUSH", "list", "a", "b"],
  ["XADD", "stream", "*", "field", "value"],
  ["SPOP", "stored set", "3"],
  ["PFADD", "visitors", "a", "b"],
  ["BF.ADD", "bloom", "a"],
  ["CF.ADD", "cuckoo", "a"],
  ["VADD", "vectors", "VALUES", "2", "1", "2", "a"],
  ["COPY", "vectors", "copied", "DB", "1", "REPLACE"],
  ["EVAL", "return redis.call('APPEND', KEYS[1], redis.sha1hex(math.random()))", "1", "sums"],
  ["EVAL", "return redis.call('SET', KEYS[1], redis.call('DUMP', KEYS[2]))", "2", "dump", "list"],
  ["JSON.SET", "document", "$", '{"count":1}'],
  ["JSON.NUMINCRBY", "document", "$.count", "1"],
  ["MSETEX", "1", "conditional", "a", "EX", "100000"],
  ["SET", "conditional", "b", "IFEQ", "a"],
  ["XADD", "stream", "IDMPAUTO", "producer", "*", "field", "value"],
  ["EVAL", "return redis.call('SET', KEYS[1], redis.call('DUMP', KEYS[2]))", "2", "dump", "stream"],
  ["EVAL", "return redis.call('APPEND', KEYS[1], redis.call('PUBLISH', 'news', ''))", "1", "sums"],
  ["INCREX", "bounded", "BYINT", "3", "UBOUND", "10"],
  ["HSETEX", "expiring", "XX", "FIELDS", "1", "other", "value"],
];

describe("A cluster of the latest release", () => {
  /** The number of calls of `useMixed` so far. Each call uses its own keys. */
  let rounds = 0;
  const runs: Version[] = ["released", "released", "released"];
  let rollout: Rollout;
  let cluster: TestCluster;
  beforeAll(async () => {
    cluster = await TestCluster.start({
      // Take frequent snapshots, so that each version opens those of the other.
      settings: { "gossip-port": "auto", "snapshot-log-bytes": "64kb" },
      programOf: programsOf(runs, releasedProgram(LATEST_RELEASE)),
    });
    rollout = new Rollout(cluster, runs);
  });
  afterAll(async () => {
    await cluster?.close();
  });

  /**
   * Runs many kinds of commands through every node while the cluster has mixed versions, and checks that all nodes reach the same
   * state.
   */
  async function useMixed(): Promise<void> {
    rounds++;
    await rollout.expectConsistency("lease");
    for (const { index, name } of cluster.nodes) {
      const call = (...words: string[]): Promise<RespValue> => cluster.call(index, ...words);
      const key = `changed:${rounds}:${name}`;
      expect(await call("SET", key, "abc")).toBe("OK");
      expect(await call("APPEND", key, "def")).toBe(6);
      expect(await call("SETRANGE", key, "1", "-")).toBe(6);
    }
    await storeLarge();
    await useSemanticCache();
    for (const { index } of cluster.nodes) {
      for (const words of WRITES) {
        expect(await cluster.call(index, ...words), words[0]).not.toBeInstanceOf(RespError);
      }
    }
    await useColdValues();
    await reachWorkLimit();
    await rollout.expectEqualStates();
  }

  /**
   * Moves a new value to disk, and checks that every node can read it and the values that earlier calls stored under other mixes of
   * versions.
   */
  async function useColdValues(): Promise<void> {
    const value = "cold ".repeat(400);
    const spill = (bytes: string): Promise<RespValue> =>
      cluster.call(0, "CONFIG", "SET", "maxdisk", "1gb", "debug-spill-bytes", bytes);
    expect(await spill("1024")).toBe("OK");
    expect(await cluster.call(0, "SET", `cold:${rounds}`, value)).toBe("OK");
    for (const { index, name } of cluster.nodes) {
      await until(`${name} has values on disk`, async () => {
        return Number((await cluster.info(index, "tiering")).get("tiering_cold_keys")) >= rounds;
      });
      for (let round = 1; round <= rounds; round++) {
        expect(await cluster.call(index, "GET", `cold:${round}`)).toBe(value);
      }
    }
    expect(await spill("0")).toBe("OK");
  }

  /** Checks that both versions stop a script at `request-work-limit` and undo its writes. */
  async function reachWorkLimit(): Promise<void> {
    expect(await cluster.call(0, "CONFIG", "SET", "request-work-limit", "20")).toBe("OK");
    for (const { index } of cluster.nodes) {
      expect(await cluster.call(index, "EVAL", LONG_SCRIPT, "0")).toMatchObject({
        text: expect.stringContaining("the work limit of 20 ms"),
      });
      expect(await cluster.call(index, "GET", "steps")).toBeNull();
    }
    expect(await cluster.call(0, "CONFIG", "SET", "request-work-limit", "5000")).toBe("OK");
  }

  async function storeLarge(): Promise<void> {
    const members = Array.from({ length: 600 }, (_, number) => `member ${number}`);
    await cluster.call(0, "SADD", "large", ...members);
    expect(await cluster.call(0, "SUNIONSTORE", "stored set", "large")).toBe(600);
    expect(await cluster.call(0, "ZUNIONSTORE", "stored sorted set", "1", "large")).toBe(600);
  }

  /** Checks that every node finds a semantic cache entry that was inserted through any node. */
  async function useSemanticCache(): Promise<void> {
    for (const { name, httpPort } of cluster.nodes) {
      const asked = { model_id: `${rounds}/${name}`, embedding: [0.5, -0.25, 0.3, 0.1] };
      await post({ port: httpPort }, "/insert", { ...asked, query_text: "?", response: name });
      for (const { httpPort: port } of cluster.nodes) {
        await until(`the entry of ${name} is found`, async () => {
          const found = await post({ port }, "/query", { ...asked, threshold: 1 });
          return found["response"] === name;
        });
      }
    }
  }

  it("survives a rolling upgrade, a rollback and a second upgrade under load (O13)", async () => {
    const reach = (level: number): Promise<void> =>
      until(`all nodes are at feature level ${level}`, async () =>
        (await rollout.levels()).every((reached) => reached === level),
      );
    await reach(RELEASED_LEVEL);
    for (const index of [0, 1]) {
      await rollout.exchange(index, "today's");
      await useMixed();
    }
    // The feature level (the feature set that the whole cluster has enabled) has not risen yet, so a rollback is still possible.
    expect(await rollout.levels()).toEqual([RELEASED_LEVEL, RELEASED_LEVEL, RELEASED_LEVEL]);
    await rollout.takeSnapshot(1);
    await rollout.exchange(1, "released");
    await useMixed();
    await rollout.exchange(0, "released");
    await rollout.expectEqualStates();
    for (const index of [0, 1, 2]) await rollout.exchange(index, "today's");
    await reach(FEATURE_LEVEL_MAX);
    await switchConsistency([rollout]);
    expect(await cluster.call(0, "CONFIG", "SET", "maxdisk", "1gb")).toBe("OK");
    for (const { index, name } of cluster.nodes) {
      expect(await cluster.call(index, "HSET", "hash", name, "value")).toBe(1);
      expect(await cluster.call(index, "SETBIT", `changed:1:${name}`, "7", "0")).toBe(1);
      expect(await cluster.call(index, "GET", `changed:1:${name}`)).toBe("`-cdef");
      expect(await cluster.call(index, "EVAL", LONG_SCRIPT, "0")).toBe(1);
      const client = await cluster.client(index);
      await client.call("MULTI");
      await client.call("INCR", "transactions");
      expect(await client.call("EXEC")).toEqual([index + 1]);
      client.close();
    }
    await rollout.expectEqualStates();
  });
});
