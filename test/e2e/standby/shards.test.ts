/** A sharded cluster with a standby region. Each shard has two nodes in each region. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { countSlots } from "../../../packages/node/src/engine/shards/slots.ts";
import { until } from "../harness/cluster.ts";
import { RespError } from "../harness/resp-client.ts";
import { RoutingClient, TwoRegions, Writers, type RegionNode } from "../harness/two-regions.ts";

let regions: TwoRegions;

beforeAll(async () => {
  regions = await TwoRegions.start({ shards: 2, nodes: 2 });
});
afterAll(() => regions?.close());

async function announcedPorts({ shard, index }: RegionNode): Promise<number[]> {
  const lines = JSON.stringify(await shard.call(index, "CLUSTER", "NODES"));
  return Array.from(lines.matchAll(/:(\d+)@/g), ([, port]) => Number(port));
}

it("a node of the primary region lists no standby node of any shard in CLUSTER NODES", async () => {
  const east = regions.nodesOf("east").map(({ port }) => port);
  await until("all voters are listed", async () => {
    const ports = await announcedPorts(regions.nodesOf("east")[0]);
    expect(ports.filter((port) => !east.includes(port))).toEqual([]);
    return ports.length === east.length;
  });
});

it("all shards switch to the standby region and back without a lost write", async () => {
  const [node] = regions.nodesOf("east");
  const writers = new Writers(node, 4);
  for (const region of ["west", "east"] as const) {
    await writers.advance(100);
    const result = await regions.ferrite(node, "standby", "switch", region, "--json");
    expect(result.exitCode, result.errorOutput).toBe(0);
    const voters = regions.nodesOf(region).map(({ name }) => name);
    expect(JSON.parse(result.output)).toEqual({ region, voters });
  }
  await writers.stop();
  expect([writers.errors, await writers.missingAt(node)]).toEqual([[], []]);
});

it("a node that cannot reach another shard lists a current voter of that shard in CLUSTER NODES after a region switch", async () => {
  const [east, west] = [regions.nodesOf("east"), regions.nodesOf("west")];
  const switchTo = async (region: string): Promise<void> => {
    const result = await regions.ferrite(west[0], "standby", "switch", region);
    expect(result.exitCode, result.errorOutput).toBe(0);
  };
  await switchTo("west");
  // The slot map takes a few seconds to reflect the new voters, so wait for that before killing nodes.
  await until("the slot map lists a new voter first", async () => {
    const { shards } = (await regions.cluster.list(0, west[0].index))!;
    return shards[1].members[0].name === west[2].name;
  });
  const second = [...east.slice(2), ...west.slice(2)];
  await Promise.all([west[0], ...second].map(({ shard, index }) => shard.end(index, "SIGKILL")));
  regions.spawn(west[0]);
  await west[0].shard.ready(west[0].index);
  const voters = west.slice(0, 3).map(({ port }) => port);
  expect(new Set(await announcedPorts(west[0]))).toEqual(new Set(voters));

  for (const node of second) regions.spawn(node);
  await Promise.all(second.map(({ shard, index }) => shard.ready(index)));
  await regions.cluster.settled();
  await switchTo("east");
});

it("promoting the standby during a slot move keeps the keys, and the former region cannot interfere", async () => {
  const [east, west] = [regions.nodesOf("east"), regions.nodesOf("west")];
  const yes = await regions.confirmation();
  const writers = new Writers(east[0], 8, "moving");
  await writers.advance(3000);
  await writers.stop();
  expect(await writers.missingAt(west[0])).toEqual([]);
  const slots = async () => countSlots((await regions.cluster.list())!.shards[1].slots);
  const before = await slots();
  expect(await regions.cluster.call("FERRITE.SHARD", "REMOVE", "1")).not.toBeInstanceOf(RespError);
  await until("some slots have moved", async () => (await slots()) < before);
  await regions.destroy("east");
  expect((await regions.cluster.list(0, 2))?.moves).not.toEqual([]);

  const promoted = await regions.promote(west[3], ...yes);
  expect(promoted.output, promoted.errorOutput).toContain("with the voters s0n3, s0n4, s1n3, s1n4");
  expect(await writers.missingAt(west[0])).toEqual([]);

  // Restart the old shard 0 while the promoted shard 0 is down, so that the promoted shard 1 contacts the old shard 0.
  await Promise.all(west.slice(0, 2).map(({ shard, index }) => shard.end(index, "SIGKILL")));
  for (const node of east.slice(0, 2)) regions.spawn(node);
  const [, , { shard, index }] = west;
  await until("the old first shard has refused the new second shard", async () =>
    /another group is shard 1|another sharded cluster/.test(
      String((await shard.status(index)).get("shard_problem")),
    ),
  );
  const client = new RoutingClient(west[2]);
  for (const node of west.slice(0, 2)) regions.spawn(node);
  await Promise.all(west.map((node) => node.shard.ready(node.index)));
  for (const node of east.slice(2)) regions.spawn(node);
  await until("all old members have stopped", () =>
    east.every((node) => node.shard.log(node.index).includes("has been promoted in place of")),
  );
  // The promoted shard 1 accepts writes again once it has reached the promoted shard 0.
  await until(
    "a write succeeds",
    async () => (await client.call("SET", "after", "promotion")) === "OK",
  );
  await client.close();
  expect(await regions.cluster.shards[1].call(index, "DBSIZE")).toBeGreaterThan(0);
  expect(await writers.missingAt(west[0])).toEqual([]);
});
