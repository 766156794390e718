import { expect, it, onTestFinished } from "vitest";
import { expectVersions, raiseVersion } from "../clients/script-messages.ts";
import { ShardedCluster } from "../harness/sharded-cluster.ts";

/** The first shard owns its slot. */
const KEY = "{b}version";

it("a subscriber in another shard gets the messages of scripts in log order, also after their leader is killed", async () => {
  const cluster = await ShardedCluster.start({ nodes: 3 });
  onTestFinished(() => cluster.close());
  const [first, second] = cluster.shards;
  const subscriber = await second.client(0);
  await subscriber.call("SUBSCRIBE", "versions");
  const check = expectVersions(subscriber, 1, 250);
  const raiseAt = async (nodes: number[]) =>
    await raiseVersion(await Promise.all(nodes.map((node) => first.client(node))), KEY, 50);
  await raiseAt([0, 1, 2]);
  const leader = await first.leader();
  await first.end(leader, "SIGKILL");
  await first.leader();
  await raiseAt([(leader + 1) % 3, (leader + 2) % 3]);
  await check;
  expect(subscriber.isOpen).toBe(true);
});
