/** Two shards of a release are upgraded node by node under load, rolled back, and upgraded again (O13). */
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { RELEASED_LEVEL } from "../../../packages/node/src/engine/feature-level.ts";
import { until } from "../../e2e/harness/cluster.ts";
import { JOIN_TOKEN, ShardedCluster } from "../../e2e/harness/sharded-cluster.ts";
import { LATEST_RELEASE, releasedProgram } from "./released-program.ts";
import { programsOf, Rollout, switchConsistency, type Version } from "./rollout.ts";

/** Two hash tags, one for each shard. */
const TAGS = ["{b}", "{a}"];
/** The nodes of each shard that are upgraded and then rolled back. */
const ROLLED_BACK = [0, 1];
const TIMEOUT_MS = 1_200_000;

const OPTIONS = {
  nodes: 3,
  settings: {
    shards: "2",
    "join-token": JOIN_TOKEN,
    "gossip-port": "auto",
    "snapshot-log-bytes": "64kb",
  },
};
let cluster: ShardedCluster;
let rollouts: Rollout[];
let changeCount = 0;

async function startRelease(): Promise<void> {
  cluster = new ShardedCluster(OPTIONS);
  rollouts = [];
  const released = releasedProgram(LATEST_RELEASE);
  for (const tag of TAGS) {
    const runs: Version[] = ["released", "released", "released"];
    const shard = await cluster.prepareShard({ programOf: programsOf(runs, released) });
    rollouts.push(new Rollout(shard, runs, tag));
  }
  await Promise.all(TAGS.map((_, id) => cluster.startShard(id)));
  await cluster.settled(2);
  expect(await Promise.all(TAGS.map((tag) => cluster.ownerOf(tag)))).toEqual([0, 1]);
}

/** Restarts one node on the given version while clients write to both shards. */
function exchange(shardId: number, index: number, version: Version): Promise<void> {
  return rollouts[shardId].exchange(index, version, [rollouts[1 - shardId].load([0])]);
}

/** Checks that users replicate between the shards, whichever versions they run. */
async function expectOneCluster(): Promise<void> {
  for (const shard of cluster.shards) {
    const user = `user${changeCount++}`;
    expect(await shard.call(0, "ACL", "SETUSER", user, "on", "nopass", "+get")).toBe("OK");
    for (const other of cluster.shards) {
      await until(`${user} exists on both shards`, async () =>
        ((await other.call(2, "ACL", "USERS")) as string[]).includes(user),
      );
    }
  }
  for (const rollout of rollouts) await rollout.expectEqualStates();
}

/** While one shard has the released version, `maxmemory` stays a setting of each node. */
async function expectLocalMaxMemory(upgradedId: number): Promise<void> {
  const shard = cluster.shards[upgradedId];
  const shared = ["acl-new-commands", "allow", "maxmemory-policy", "volatile-ttl"];
  expect(await shard.call(0, "CONFIG", "SET", "maxmemory", "300m", ...shared)).toBe("OK");
  expect(await shard.call(0, "CONFIG", "GET", "maxmemory")).toContain("300000000");
  expect(await shard.call(1, "CONFIG", "GET", "maxmemory")).not.toContain("300000000");
  const other = cluster.shards[1 - upgradedId];
  expect(await other.call(0, "CONFIG", "GET", "maxmemory-policy")).toContain("volatile-ttl");
}

describe("Two shards of the latest release", () => {
  beforeEach(startRelease, TIMEOUT_MS);
  afterEach(() => cluster.close());

  it(
    "survive a rolling upgrade, a rollback and a second upgrade",
    { timeout: TIMEOUT_MS },
    async () => {
      for (const id of [1, 0])
        for (const index of ROLLED_BACK) await exchange(id, index, "today's");
      await expectOneCluster();
      for (const [id, rollout] of rollouts.entries()) {
        expect(await rollout.levels()).toEqual([RELEASED_LEVEL, RELEASED_LEVEL, RELEASED_LEVEL]);
        await rollout.expectConsistency("lease");
        await rollout.takeSnapshot(0);
        for (const index of ROLLED_BACK) await exchange(id, index, "released");
      }
      await expectOneCluster();
      for (const id of [1, 0]) {
        for (const index of [0, 1, 2]) await exchange(id, index, "today's");
        await cluster.shards[id].newestLevel();
        await expectOneCluster();
        if (id === 1) await rollouts[id].expectConsistency("lease");
        if (id === 1) await expectLocalMaxMemory(id);
      }
      for (const shard of cluster.shards) {
        await expect
          .poll(() => shard.call(0, "CONFIG", "GET", "acl-isolated-shards"), { timeout: 30_000 })
          .toContain("majority");
      }
      await switchConsistency(rollouts);
      await expectOneCluster();
    },
  );

  it(
    "survive an upgrade of the first shard before the second, and simultaneous restarts in both shards",
    { timeout: TIMEOUT_MS },
    async () => {
      for (const index of [0, 1, 2]) await exchange(0, index, "today's");
      await cluster.shards[0].newestLevel();
      await expectOneCluster();
      await expectLocalMaxMemory(0);

      // Shard 0 is upgraded but shard 1 is not, so this slot move must be refused: the target's version must be able to store every
      // kind of data that the source can.
      await cluster.call("SET", "{b}kept", "value");
      const target = (await cluster.shards[1].call(0, "CLUSTER", "MYID")) as string;
      const slot = String(Number(await cluster.call("CLUSTER", "KEYSLOT", "{b}")));
      const move = ["CLUSTER", "MIGRATESLOTS", "SLOTSRANGE", slot, slot, "NODE", target];
      expect(await cluster.call(...move)).toBe("OK");
      await expect(cluster.settled()).rejects.toThrow("finish the upgrade first");
      expect(await cluster.ownerOf("{b}")).toBe(0);

      for (const index of [0, 1, 2]) {
        await Promise.all(rollouts.map((rollout) => rollout.exchange(index, "today's")));
      }
      await cluster.shards[1].newestLevel();
      await expectOneCluster();
      expect(await cluster.call(...move)).toBe("OK");
      await cluster.settled();
      expect(await cluster.shards[1].call(0, "GET", "{b}kept")).toBe("value");
    },
  );
});
