/** Nodes that know only seed addresses, without node names, discover each other and form exactly one cluster. */
import { renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it } from "vitest";
import { POLL_OPTIONS, SeededCluster, type SeededNode } from "./seeded-cluster.ts";

const WITH_TOKEN = { "join-token": "a token of the test, long enough" };
const SERVICE = "_peer._tcp.ferrite.test";
/** The number of times that all nodes restart at new addresses, each time in a different order. */
const MOVES = Number(process.env["FERRITE_MOVES"] ?? "3");

let cluster: SeededCluster;
beforeEach(async () => {
  cluster = await SeededCluster.create();
});
afterEach(async () => {
  await cluster.close();
});

/** Publishes SRV and address records for exactly these nodes. */
function publish(addresses: ReadonlyMap<number, string>): void {
  const { dns, peerPort } = cluster;
  for (const [index, address] of addresses) {
    dns.addresses.set(`ferrite-${index}.ferrite.test`, [address]);
  }
  const hosts = [...addresses.keys()].map((index) => `ferrite-${index}.ferrite.test`);
  dns.services.set(
    SERVICE,
    hosts.map((host) => ({ host, port: Number(peerPort) })),
  );
}

describe("Three nodes form one cluster", () => {
  it("from SRV records that appear one by one, and a fourth node joins with the join token", async () => {
    const settings = { seeds: SERVICE, ...WITH_TOKEN };
    // Start ferrite-3 first, to show that the start order does not decide which nodes become founding members.
    const nodes = [await cluster.start(3, settings)];
    const known = new Map<number, string>();
    for (const index of [2, 0, 1, 3]) {
      publish(known.set(index, cluster.addressOf(index)));
      if (index !== 3) nodes.push(await cluster.start(index, settings));
    }
    const [joined] = await cluster.expectOne(nodes);
    const founders = joined.replica.members().filter(({ name }) => name !== "ferrite-3");
    expect(founders.map(({ name }) => name)).toEqual(["ferrite-0", "ferrite-1", "ferrite-2"]);
  });

  it("from DNS names that resolve to only some of the nodes", async () => {
    const nodes = [];
    // Two of the nodes can find each other only through the third.
    for (const [index, found] of [
      [1, 0],
      [2, 0],
      [0, 1],
    ]) {
      const name = `seen-by-${index}.test`;
      cluster.dns.addresses.set(name, [cluster.addressOf(found)]);
      nodes.push(await cluster.start(index, { seeds: `${name}:${cluster.peerPort}` }));
    }
    await cluster.expectOne(nodes);
  });

  it("from a seeds file that is written after they have started, and the cluster survives a change of all addresses", async () => {
    const seedsFile = join(cluster.directory, "seeds");
    const write = (addresses: readonly string[]): void => {
      const lines = addresses.map((address) => `${address}:${cluster.peerPort}\n`);
      writeFileSync(`${seedsFile}.new`, lines.join(""));
      renameSync(`${seedsFile}.new`, seedsFile);
    };
    const settings = { "seeds-file": seedsFile };
    const nodes = [];
    for (const index of [0, 1, 2]) nodes.push(await cluster.start(index, settings));
    write([0, 1, 2].map((index) => cluster.addressOf(index)));
    const [before] = await cluster.expectOne(nodes);
    await Promise.all(nodes.map((node) => node.stop()));
    // All addresses are new, and the file is updated only after the start.
    const moved = [5, 6, 7].map((index) => cluster.addressOf(index));
    const again = [];
    for (const index of [2, 0, 1]) {
      again.push(await cluster.start(index, { ...settings, "peer-bind": moved[index] }));
    }
    write(moved);
    const [after] = await cluster.expectOne(again);
    expect(after.clusterId).toBe(before.clusterId);
  });
});

it(
  "Three nodes that all restart at new addresses, in any order, become ready without operator action (O05)",
  { timeout: 300_000 + MOVES * 100_000 },
  async ({ annotate }) => {
    const start = async (
      order: readonly number[],
      move: number,
    ): Promise<readonly SeededNode[]> => {
      const nodes = [];
      const addresses = new Map<number, string>();
      for (const index of order) {
        // The nodes move alternately to unused addresses and to each other's previous addresses.
        const address = cluster.addressOf(3 * (Math.floor(move / 2) % 2) + ((index + move) % 3));
        const settings = { seeds: SERVICE, "peer-bind": address };
        nodes.push(await cluster.start(index, settings));
        publish(addresses.set(index, address));
      }
      return nodes;
    };
    const orders = [
      [0, 1, 2],
      [2, 1, 0],
      [1, 2, 0],
      [0, 2, 1],
      [2, 0, 1],
      [1, 0, 2],
    ];
    let nodes = await start(orders[0], 0);
    const [{ clusterId }] = await cluster.expectOne(nodes);
    const readyAfterMs: number[] = [];
    for (let move = 1; move <= MOVES; move++) {
      await Promise.all(nodes.map((node) => node.stop()));
      const startedMs = performance.now();
      nodes = await start(orders[move % orders.length], move);
      const [one] = await cluster.expectOne(nodes);
      readyAfterMs.push(Math.round(performance.now() - startedMs));
      expect(one.clusterId).toBe(clusterId);
    }
    expect(readyAfterMs).toHaveLength(MOVES);
    // Run with `--reporter verbose` to see this measurement.
    await annotate(`ready after ${readyAfterMs.join(", ")} ms`);
  },
);

describe("A node whose disk is empty", () => {
  it("waits, logs which members it needs, and forms no new cluster if no quorum is left to admit it", async () => {
    const settings = { seeds: SERVICE };
    publish(new Map([0, 1, 2].map((index) => [index, cluster.addressOf(index)])));
    const nodes = [];
    for (const index of [0, 1, 2]) nodes.push(await cluster.start(index, settings));
    await cluster.expectOne(nodes);
    await Promise.all(nodes.map((node) => node.stop()));
    for (const index of [0, 1]) cluster.loseDisk(index);
    const empty = [await cluster.start(0, settings), await cluster.start(1, settings)];
    await expect.poll(() => empty[1].log(), POLL_OPTIONS).toMatch(/Waiting for .*ferrite-2/);
    await cluster.start(2, settings);
    for (const node of empty) {
      await expect
        .poll(() => node.log(), POLL_OPTIONS)
        .toMatch(/Only ferrite-2 of its members ferrite-0, ferrite-1, ferrite-2 have responded/);
      expect(node.log()).not.toContain("The cluster is formed");
    }
  });

  it("logs a name conflict while a member with the same name is running, and replaces that member once it stops", async () => {
    const settings = { seeds: SERVICE };
    publish(new Map([0, 1, 2, 3].map((index) => [index, cluster.addressOf(index)])));
    const nodes = [];
    for (const index of [0, 1, 2]) nodes.push(await cluster.start(index, settings));
    const before = await cluster.expectOne(nodes);
    const elsewhere = { ...settings, "peer-bind": cluster.addressOf(3) };
    const second = await cluster.start(1, elsewhere, "another-disk");
    await expect
      .poll(() => second.log(), POLL_OPTIONS)
      .toMatch(/is connected with another node ID .* Stop one of them/);
    await nodes[1].stop();
    const after = await cluster.expectOne([nodes[0], nodes[2], second]);
    expect(after[2].clusterId).toBe(before[0].clusterId);
    expect(after[2].nodeId).not.toBe(before[1].nodeId);
  });
});
