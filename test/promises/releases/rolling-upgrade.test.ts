/**
 * A cluster of a released version is upgraded node by node under load, and goes back the same way as long as its feature level
 * was not raised. Each version leads the other on the way (O13).
 */
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { FEATURE_LEVEL_MAX } from "../../../packages/node/src/engine/feature-level.ts";
import { atDepth } from "../../depth.ts";
import { FERRITE, report, TestCluster, until } from "../../e2e/harness/cluster.ts";
import { RespError, type RespValue } from "../../e2e/harness/resp-client.ts";
import { Load } from "../../e2e/load/load.ts";
import { post } from "../stored-data/answers-life.ts";
import { releasedProgram } from "./released-program.ts";

interface Release {
  readonly commit: string;
  readonly featureLevel: number;
  /** Settings that the harness gives and that it has no name for. */
  readonly lacksSettings: readonly string[];
  /** What it does not know, so that nobody may do it beside it. */
  readonly lacks: readonly (readonly string[])[];
  readonly hasCollections?: true;
  /** It has the semantic cache. */
  readonly hasAnswers?: true;
  /** Further writes that both versions must apply with the same result. */
  readonly writes?: readonly (readonly string[])[];
}

const RELEASES: readonly Release[] = [
  {
    commit: "9a2ab65",
    featureLevel: 1,
    lacksSettings: ["gossip-port"],
    lacks: [
      ["HSET", "hash", "field", "value"],
      ["HGET", "hash", "field"],
      ["SETBIT", "bits", "1", "1"],
      ["MULTI"],
    ],
  },
  {
    commit: "e527d27",
    featureLevel: 2,
    hasCollections: true,
    lacksSettings: [],
    lacks: [["MULTI"], ["WATCH", "key"]],
  },
  {
    commit: "7575496",
    featureLevel: 3,
    hasCollections: true,
    hasAnswers: true,
    lacksSettings: [],
    lacks: [
      ["VADD", "vectors", "VALUES", "2", "1", "2", "a"],
      ["VSIM", "vectors", "ELE", "a"],
    ],
  },
  {
    commit: "3a89860",
    featureLevel: 9,
    hasCollections: true,
    hasAnswers: true,
    lacksSettings: [],
    lacks: [["JSON.SET", "document", "$", "{}"]],
    writes: [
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
      [
        "EVAL",
        "return redis.call('SET', KEYS[1], redis.call('DUMP', KEYS[2]))",
        "2",
        "dump",
        "list",
      ],
    ],
  },
];
/** Acknowledged writes that every connection must see in each state of the cluster. */
const WRITES = 64;

type Version = "released" | "today's";

describe.each(atDepth(RELEASES.slice(-1), RELEASES))("A cluster of $commit", (release) => {
  const { commit, featureLevel, lacksSettings, lacks, hasCollections, hasAnswers } = release;
  /** So far: each has keys of its own. */
  let exchanges = 0;
  const runs: Version[] = ["released", "released", "released"];
  let released: string;
  let cluster: TestCluster;
  beforeAll(async () => {
    released = releasedProgram(commit);
    cluster = await TestCluster.start({
      // Today's nodes find that the others do not gossip.
      // Snapshots all the time: each version opens those of the other.
      settings: { "gossip-port": "auto", "snapshot-log-bytes": "64kb" },
      programOf: (index) => (runs[index] === "released" ? released : FERRITE),
      settingsUnknownTo: (index) => (runs[index] === "released" ? lacksSettings : []),
    });
  });
  afterAll(async () => {
    await cluster?.close();
  });

  /** Exchanges the program of one node while clients write through the others. */
  async function exchange(index: number, version: Version): Promise<void> {
    const others = cluster.nodes.map((node) => node.index).filter((other) => other !== index);
    const load = new Load(cluster, { name: `exchange:${exchanges++}`, nodes: others });
    await load.start();
    await load.acknowledged(WRITES);
    load.mark();
    expect(await cluster.end(index, "SIGTERM")).toBe(0);
    runs[index] = version;
    cluster.spawn(index);
    await cluster.ready(index);
    await load.acknowledged(WRITES);
    const gapMs = Math.round(load.longestGapMs());
    for (const leader of [index, others[0]]) {
      await lead(leader);
      load.mark();
      await load.acknowledged(WRITES);
    }
    await load.stop();
    expect(load.count("refused") + load.count("unknown")).toBe(0);
    for (const node of cluster.nodes) expect(await load.violations(node.index)).toEqual([]);
    report(`${runs.join(", ")}: longest pause of a client on another node ${gapMs} ms`);
  }

  /** While versions are mixed: strings are changed through every node, and nobody begins what one of them can not read. */
  async function useMixed(): Promise<void> {
    for (const { index, name } of cluster.nodes) {
      const call = (...words: string[]): Promise<RespValue> => cluster.call(index, ...words);
      const key = `changed:${exchanges}:${name}`;
      expect(await call("SET", key, "abc")).toBe("OK");
      expect(await call("APPEND", key, "def")).toBe(6);
      expect(await call("SETRANGE", key, "1", "-")).toBe(6);
      for (const words of lacks) {
        const refusal =
          runs[index] === "released"
            ? `ERR unknown command '${words[0]}'`
            : `REFUSED ${words[0]} has to wait until all members run a version that knows it`;
        expect(await call(...words)).toMatchObject({ text: expect.stringContaining(refusal) });
      }
    }
    if (hasCollections) await storeLarge();
    if (hasAnswers) await useAnswers();
    for (const { index } of cluster.nodes) {
      for (const words of release.writes ?? []) {
        expect(await cluster.call(index, ...words), words[0]).not.toBeInstanceOf(RespError);
      }
    }
    await haveEqualStates();
  }

  /** Later versions lay these out otherwise, but not beside this one. */
  async function storeLarge(): Promise<void> {
    const members = Array.from({ length: 600 }, (_, number) => `member ${number}`);
    await cluster.call(0, "SADD", "large", ...members);
    expect(await cluster.call(0, "SUNIONSTORE", "stored set", "large")).toBe(600);
    expect(await cluster.call(0, "ZUNIONSTORE", "stored sorted set", "1", "large")).toBe(600);
  }

  /** An answer that any node has taken in is found by every node. */
  async function useAnswers(): Promise<void> {
    for (const { name, httpPort } of cluster.nodes) {
      const asked = { model_id: `${exchanges}/${name}`, embedding: [0.5, -0.25, 0.3, 0.1] };
      await post({ port: httpPort }, "/insert", { ...asked, query_text: "?", response: name });
      for (const { httpPort: port } of cluster.nodes) {
        await until(`the answer of ${name} is found`, async () => {
          const found = await post({ port }, "/query", { ...asked, threshold: 1 });
          return found["response"] === name;
        });
      }
    }
  }

  /** By hashes of all that they hold, at one position of the log. */
  async function haveEqualStates(): Promise<void> {
    await until("all members have reported the same state", async () => {
      const verdict = (await cluster.call(0, "FERRITE.STATE", "CHECK")) as readonly RespValue[];
      expect(verdict[1], JSON.stringify(verdict)).not.toBe("different");
      return verdict[1] === "equal";
    });
  }

  /** Until a node has a snapshot of all that was written before. */
  async function takeSnapshot(index: number): Promise<void> {
    const fact = async (name: string): Promise<number> =>
      Number((await cluster.status(index)).get(name));
    const written = await fact("applied_index");
    await until("a snapshot is taken", async () => {
      await cluster.call(index, "SET", "busy", "busy ".repeat(2000));
      return (await fact("snapshot_index")) >= written;
    });
  }

  /** Hands leadership to a node. */
  async function lead(index: number): Promise<void> {
    const { name } = cluster.nodes[index];
    await until(`${name} leads`, async () => {
      await cluster.call(index, "FERRITE.LEADER", "TRANSFER", name);
      return (await cluster.status(index)).get("role") === "leader";
    });
  }

  it("survives a rolling upgrade, a rollback and a second upgrade under load (O13)", async () => {
    const levels = async (): Promise<unknown[]> =>
      Promise.all(
        cluster.nodes.map(async ({ index }) => (await cluster.status(index)).get("feature_level")),
      );
    const reach = (level: number): Promise<void> =>
      until(`all nodes are at feature level ${level}`, async () =>
        (await levels()).every((reached) => reached === level),
      );
    await reach(featureLevel);
    for (const index of [0, 1]) {
      await exchange(index, "today's");
      await useMixed();
    }
    // A rollback is possible until the feature level rises.
    expect(await levels()).toEqual([featureLevel, featureLevel, featureLevel]);
    await takeSnapshot(1);
    await exchange(1, "released");
    await useMixed();
    await exchange(0, "released");
    await haveEqualStates();
    for (const index of [0, 1, 2]) await exchange(index, "today's");
    await reach(FEATURE_LEVEL_MAX);
    for (const { index, name } of cluster.nodes) {
      expect(await cluster.call(index, "HSET", "hash", name, "value")).toBe(1);
      expect(await cluster.call(index, "SETBIT", `changed:1:${name}`, "7", "0")).toBe(1);
      expect(await cluster.call(index, "GET", `changed:1:${name}`)).toBe("`-cdef");
      const client = await cluster.client(index);
      await client.call("MULTI");
      await client.call("INCR", "transactions");
      expect(await client.call("EXEC")).toEqual([index + 1]);
      client.close();
    }
    await haveEqualStates();
  });
});
