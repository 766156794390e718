/**
 * Tests an unsharded cluster with a standby region (non-voting replicas in another location): what clients and operators see, a
 * planned switch of regions, and a promotion after the primary region is lost.
 */
import { existsSync, rmSync } from "node:fs";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { pause, until } from "../harness/cluster.ts";
import { freePorts } from "../harness/free-ports.ts";
import { RespClient, RespError } from "../harness/resp-client.ts";
import { TwoRegions, Writers, type RegionNode } from "../harness/two-regions.ts";

let regions: TwoRegions;
let east: readonly RegionNode[];
let west: readonly RegionNode[];

beforeAll(async () => {
  regions = await TwoRegions.start({
    settings: {
      "join-token": "a-join-token-for-both-regions",
      "acl-max-staleness-ms": "4000",
      "announce-cluster-mode": "yes",
    },
  });
  [east, west] = [regions.nodesOf("east"), regions.nodesOf("west")];
});
afterAll(() => regions?.close());

const call = ({ shard, index }: RegionNode, ...words: string[]) => shard.call(index, ...words);
const namesOf = (nodes: readonly RegionNode[]) => nodes.map(({ name }) => name);

async function status(node: RegionNode) {
  const { output } = await regions.ferrite(node, "status", "--json");
  return JSON.parse(output) as {
    clusterId: string;
    members: { name: string; role: string; lagEntries: number; standbyLagSeconds?: number }[];
  };
}

async function votersAt(node: RegionNode) {
  const { members } = await status(node);
  return members.flatMap(({ name, role }) => (role === "learner" ? [] : name)).toSorted();
}

/** Returns the names of the nodes whose client port appears in a reply. */
function namedIn(reply: unknown) {
  const text = JSON.stringify(reply);
  return namesOf([...east, ...west].filter(({ port }) => new RegExp(`\\b${port}\\b`).test(text)));
}

describe("a standby node", () => {
  it("appears in CLUSTER NODES, SLOTS and SHARDS only on the nodes of its own region", async () => {
    for (const topic of ["NODES", "SLOTS", "SHARDS"]) {
      expect(namedIn(await call(east[1], "CLUSTER", topic)), topic).toEqual(namesOf(east));
      expect(namedIn(await call(west[1], "CLUSTER", topic)), topic).toHaveLength(6);
    }
  });

  it("is not announced to Sentinel clients, even by a node that has not been connected to it since restarting", async () => {
    const [port] = await freePorts(1);
    const [{ shard, index }] = east;
    await shard.end(west[2].index, "SIGTERM");
    await shard.end(index, "SIGTERM");
    shard.spawn(index, { "sentinel-port": String(port) });
    await shard.ready(index);
    const sentinel = await RespClient.connect(port);
    const master = await sentinel.call("SENTINEL", "MASTER", "mymaster");
    const replicas = await sentinel.call("SENTINEL", "REPLICAS", "mymaster");
    sentinel.close();
    expect(namedIn([master, replicas])).toEqual(namesOf(east));
    await until(
      "the node with the Sentinel port leads",
      async () => (await call(east[0], "FERRITE.LEADER", "TRANSFER", east[0].name)) === "OK",
    );
    for (const request of [["ROLE"], ["INFO", "replication"]]) {
      await expect
        .poll(async () =>
          namedIn(await call(east[0], ...request)).filter((name) => name !== east[0].name),
        )
        .toEqual(namesOf(east.slice(1)));
    }
    regions.spawn(west[2]);
    await shard.ready(west[2].index);
  });

  it("serves linearizable reads by default, and holds no read lease that writes would have to wait for", async () => {
    for (let count = 1; count <= 50; count++) {
      await call(east[0], "SET", "counted", String(count));
      expect(await call(west[count % 3], "GET", "counted")).toBe(String(count));
    }
    const { httpPort } = east[await east[0].shard.leader()];
    const metrics = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
    expect(metrics).toMatch(/^ferrite_raft_lease_holders 0$/m);
  });

  it("reports its availability zone as Valkey does", async () => {
    expect(await call(east[1], "HELLO")).not.toContain("availability_zone");
    expect(await call(east[1], "CONFIG", "SET", "availability-zone", "a\r\nb")).toBeInstanceOf(
      RespError,
    );
    expect(await call(east[1], "CONFIG", "SET", "availability-zone", "east-1b")).toBe("OK");
    expect(await call(east[1], "INFO", "server")).toContain("availability_zone:east-1b\r\n");
    expect(((await call(east[1], "HELLO")) as string[]).slice(-2)).toEqual([
      "availability_zone",
      "east-1b",
    ]);
    for (const topic of ["SLOTS", "SHARDS"]) {
      await until(`CLUSTER ${topic} has the zone`, async () =>
        JSON.stringify(await call(east[0], "CLUSTER", topic)).includes(
          '"availability-zone","east-1b"]',
        ),
      );
    }
  });

  it("reports its lag in the status and the metrics, and does not delay writes while it is down", async () => {
    const [{ shard, index, name }] = west;
    await shard.end(index, "SIGKILL");
    for (let count = 0; count < 20; count++)
      expect(await call(east[0], "SET", "a", "b")).toBe("OK");
    await pause(1000);
    const line = (await status(east[0])).members.find((member) => member.name === name)!;
    expect(line.lagEntries).toBeGreaterThanOrEqual(20);
    expect(line.standbyLagSeconds).toBeGreaterThanOrEqual(1);
    expect((await regions.ferrite(east[0], "status")).output).toMatch(
      /STANDBY LAG +REGION[^]* \d+\.\ds +west /,
    );
    const { httpPort } = east[await shard.leader()];
    const metrics = await (await fetch(`http://127.0.0.1:${httpPort}/metrics`)).text();
    const valueOf = (unit: string) =>
      Number(new RegExp(`standby_lag_${unit}{member="${name}"} (.+)`).exec(metrics)?.[1]);
    expect([valueOf("entries") >= 20, valueOf("seconds") >= 1]).toEqual([true, true]);
    const refused = await regions.ferrite(east[0], "standby", "switch", "west");
    expect(refused.errorOutput).toContain(`nothing was changed: ${name} is not connected`);
    regions.spawn(west[0]);
    await until("the lag is gone", async () =>
      (await status(east[0])).members.every(({ standbyLagSeconds = 0 }) => standbyLagSeconds === 0),
    );
  });

  it("takes over in a planned region switch and switches back, without a lost or failed write", async () => {
    const writers = new Writers(east[0], 4);
    for (const [region, nodes] of [
      ["west", west],
      ["east", east],
    ] as const) {
      await writers.advance(100);
      const result = await regions.ferrite(east[0], "standby", "switch", region);
      expect(result.output, result.errorOutput).toContain(`${region} is the primary region`);
      expect(await votersAt(nodes[0])).toEqual(namesOf(nodes));
    }
    await writers.stop();
    expect([writers.errors, await writers.missingAt(west[0])]).toEqual([[], []]);
  });

  it("can be promoted only after the primary region is lost, and the resulting new cluster excludes the old region's nodes", async () => {
    const [{ shard }] = east;
    const yes = await regions.confirmation();
    expect((await regions.promote(west[0], ...yes)).errorOutput).toContain("standby switch west");
    expect((await regions.promote(east[0], ...yes)).errorOutput).toContain(
      "is a voter, not a standby",
    );
    // Only s0n5 gets the last write, and s0n6 is down during the promotion.
    for (const { index } of [west[0], west[2]]) await shard.end(index, "SIGKILL");
    await call(east[0], "SET", "last", "write");
    expect(await call(west[1], "GET", "last")).toBe("write");
    await shard.end(west[1].index, "SIGKILL");
    const token = () => call(east[0], "LOCK", "lock", "owner", "1000", "FENCING");
    const lostToken = Math.max(Number(await token()), Number(await token()));
    await regions.destroy("east");
    regions.spawn(west[1]);
    await shard.answers(west[1].index);
    const alone = await regions.promote(west[1], ...yes);
    expect(alone.errorOutput).toMatch(/only 1 of 3 standby nodes respond.* --without s0n4 s0n6/);
    regions.spawn(west[0]);
    await shard.answers(west[0].index);
    await until(
      "the standby rejects clients",
      async () => (await call(west[1], "PING")) instanceof RespError,
    );
    const unconfirmed = await regions.promote(west[0]);
    expect(unconfirmed.output).toMatch(
      /source +s0n5: \d+ keys, up to term \d+, index \d+, last write 20/,
    );
    expect(unconfirmed.output).toContain("s0n6: does not respond");
    expect(unconfirmed.errorOutput).toContain("nothing was changed");

    const promoted = await regions.promote(west[0], ...yes);
    expect(promoted.output, promoted.errorOutput).toContain(
      "with the voters s0n4, s0n5\ns0n6 joins by itself",
    );
    expect(await call(west[0], "GET", "last")).toBe("write");
    expect(await call(west[0], "LOCK", "lock", "next", "1000", "FENCING")).toBeGreaterThan(
      lostToken,
    );
    expect(await call(west[0], "SET", "last", "new")).toBe("OK");

    // When the old region's nodes restart, they must shut themselves down. The remaining standby node must join the new cluster.
    for (const node of [...east, west[2]]) regions.spawn(node);
    await until("the old members have stopped", () =>
      east.every(({ index }) => shard.log(index).includes("has been promoted in place of")),
    );
    await until("s0n6 votes", async () => (await votersAt(west[0])).length === 3);
    await shard.ready(west[2].index);
    expect(await votersAt(west[2])).toEqual(namesOf(west));
    expect((await status(west[2])).clusterId).not.toBe(yes[1]);
    for (const node of west) expect(await call(node, "GET", "last")).toBe("new");
    await until("promotion.json is deleted", () =>
      west.every(({ dataDir }) => !existsSync(join(dataDir, "promotion.json"))),
    );
  });

  it("that was promoted admits a wiped node of the old region only by invitation, even though that node has the join token", async () => {
    const [{ shard, index, name, dataDir }] = east;
    await regions.destroy("east");
    rmSync(dataDir, { recursive: true });
    const loggedBefore = shard.log(west[0].index).length;
    shard.spawn(index, { peers: "", seeds: `127.0.0.1:${west[0].peerPort}` });
    await until("the node asks to join", () =>
      shard.log(west[0].index).slice(loggedBefore).includes("A node asks to join"),
    );
    // Wait long enough to be sure: if no invitation were needed, the node would be added within a second.
    await pause(2500);
    expect((await status(west[0])).members).toHaveLength(3);
    expect((await regions.ferrite(west[0], "member", "add", name, "--learner")).exitCode).toBe(0);
    await shard.ready(index);
    expect(await call(east[0], "GET", "last")).toBe("new");
    expect(await votersAt(west[0])).toEqual(namesOf(west));
  });
});
