/**
 * A cluster that is older than the latest release refuses a rolling upgrade to the current version, and is upgraded by restarting
 * all its nodes at once.
 */
import { expect, it, onTestFinished } from "vitest";
import {
  FEATURE_LEVEL_MAX,
  RELEASED_LEVEL,
} from "../../../packages/node/src/engine/feature-level.ts";
import { FERRITE, TestCluster, until } from "../../e2e/harness/cluster.ts";
import { JOIN_TOKEN, ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";
import { RELEASE_LEVELS, releasedProgram } from "./released-program.ts";

const TIMEOUT = { timeout: 600_000 };
const ADVICE = "stop all nodes and start the new version on each";

function reaches(cluster: TestCluster, index: number, level: number): Promise<void> {
  return until(`node ${index} is at feature level ${level}`, async () => {
    return (await cluster.status(index)).get("feature_level") === level;
  });
}

it.for(Object.entries(RELEASE_LEVELS).filter(([, level]) => level < RELEASED_LEVEL))(
  "three nodes of the release at commit %s refuse a rolling upgrade, and can be upgraded by a full restart",
  TIMEOUT,
  async ([commit, level]) => {
    const released = releasedProgram(commit);
    const programs = [released, released, released];
    const cluster = await TestCluster.start({
      programOf: (index) => programs[index],
      // The first release does not know the setting gossip-port.
      settingsUnknownTo: (index) =>
        programs[index] === released && level === 1 ? ["gossip-port"] : [],
    });
    onTestFinished(() => cluster.close());
    await reaches(cluster, 0, level);
    expect(await cluster.call(0, "INCR", "count")).toBe(1);

    // The old nodes refuse a single upgraded node and keep serving. The upgraded node can then be downgraded again.
    await cluster.end(0, "SIGTERM");
    programs[0] = FERRITE;
    cluster.spawn(0);
    await cluster.says(0, ADVICE);
    expect(await cluster.call(1, "INCR", "count")).toBe(2);
    await cluster.end(0, "SIGTERM");
    programs[0] = released;
    cluster.spawn(0);
    await cluster.ready(0);
    expect(await cluster.call(0, "INCR", "count")).toBe(3);

    // After the full restart, two of the three nodes suffice to serve the commands of the latest release, such as JSON.SET.
    for (const { index } of cluster.nodes) await cluster.end(index, "SIGKILL");
    programs.fill(FERRITE);
    for (const index of [0, 1]) cluster.spawn(index);
    for (const index of [0, 1]) await cluster.ready(index);
    expect((await cluster.status(1)).get("feature_level")).toBe(RELEASED_LEVEL);
    expect(await cluster.call(1, "INCR", "count")).toBe(4);
    expect(await cluster.call(1, "JSON.SET", "document", "$", "[1]")).toBe("OK");

    cluster.spawn(2);
    await cluster.ready(2);
    for (const { index } of cluster.nodes) {
      await reaches(cluster, index, FEATURE_LEVEL_MAX);
      expect(await cluster.call(index, "GET", "count")).toBe("4");
      expect(await cluster.call(index, "JSON.GET", "document")).toBe("[1]");
      await until("a snapshot follows the upgrade", async () => {
        return Number((await cluster.status(index)).get("snapshot_index")) > 0;
      });
    }
  },
);

it.for(["1e3d5e2", "efd6799"].flatMap((commit) => [0, 1].map((early) => ({ commit, early }))))(
  "two shards of the release at commit $commit keep their keys through an upgrade that starts with shard $early",
  TIMEOUT,
  async ({ commit, early }) => {
    const released = releasedProgram(commit);
    const programs = [released, released];
    const cluster = new ShardedCluster({ settings: { shards: "2", "join-token": JOIN_TOKEN } });
    onTestFinished(() => cluster.close());
    for (const id of [0, 1]) await cluster.prepareShard({ programOf: () => programs[id] });
    await Promise.all([0, 1].map((id) => cluster.startShard(id)));
    // Retry the writes, because shard 1 accepts its key only after half of the slots have moved there.
    for (const [id, key] of [
      [1, "{a}"],
      [0, "{b}"],
    ] as const) {
      await until(
        `shard ${id} has stored ${key}`,
        async () => (await cluster.shards[id].call(0, "SET", key, key)) === "OK",
      );
    }
    await until("all moves have ended", async () => {
      const list = await cluster.shards[0].call(0, "FERRITE.SHARD", "LIST");
      return JSON.stringify(list).includes('"moves",[]');
    });
    const upgrade = async (id: number): Promise<void> => {
      await cluster.shards[id].end(0, "SIGTERM");
      programs[id] = FERRITE;
      cluster.shards[id].spawn(0);
    };

    await upgrade(early);
    await cluster.shards[1].says(0, ADVICE);

    await upgrade(1 - early);
    for (const shard of cluster.shards) {
      await shard.ready(0);
      await shard.newestLevel();
    }
    await cluster.settled(2);
    for (const key of ["{a}", "{b}"]) expect(await cluster.call("GET", key)).toBe(key);
    for (const shard of cluster.shards) {
      await expect
        .poll(() => shard.call(0, "CONFIG", "GET", "acl-isolated-shards"))
        .toContain("majority");
    }
  },
);
