/** Tests the promotion of a standby region with non-default settings, and promotions that fail partway. */
import { randomBytes } from "node:crypto";
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, expect, it, onTestFinished } from "vitest";
import { until } from "../harness/cluster.ts";
import { RespError } from "../harness/resp-client.ts";
import { TwoRegions, Writers, type RegionNode } from "../harness/two-regions.ts";

let regions: TwoRegions;
afterEach(() => regions?.close());

const call = ({ shard, index }: RegionNode, ...words: string[]) => shard.call(index, ...words);
const isSuperseded = ({ dataDir }: RegionNode) => existsSync(join(dataDir, "superseded.json"));
const ready = (nodes: readonly RegionNode[]) =>
  Promise.all(nodes.map(({ shard, index }) => shard.ready(index)));

it("a promotion keeps the users and the encrypted values on disk, survives a restart with the old seed addresses, and can be repeated in the other direction", async () => {
  const directory = mkdtempSync(join(tmpdir(), "ferrite-key-"));
  onTestFinished(() => rmSync(directory, { recursive: true }));
  const keyFile = join(directory, "kek");
  writeFileSync(keyFile, randomBytes(32).toString("base64"), { mode: 0o600 });
  regions = await TwoRegions.start({
    nodes: 2,
    settings: {
      "at-rest-key-file": keyFile,
      "at-rest-encryption": "yes",
      maxdisk: "1gb",
      "debug-spill-bytes": "1",
    },
  });
  const [east, west] = [regions.nodesOf("east"), regions.nodesOf("west")];
  const seeds = [...east, ...west].map(({ peerPort }) => `127.0.0.1:${peerPort}`).join(",");
  const spawn = (nodes: readonly RegionNode[], region: string) => {
    for (const { shard, index } of nodes) shard.spawn(index, { region, peers: "", seeds });
  };
  await regions.destroy("west");
  spawn(west, "west");
  await ready(west);
  const value = "cold".repeat(500);
  await call(east[0], "ACL", "SETUSER", "shop", "on", ">shop-password", "~*", "+@all");
  await call(east[0], "SET", "cold", value);
  const expectData = async (nodes: readonly RegionNode[]) => {
    for (const node of nodes) {
      expect(await call(node, "GET", "cold")).toBe(value);
      expect(await call(node, "AUTH", "shop", "shop-password")).toBe("OK");
    }
  };
  await until("the standby has a segment", () =>
    west.every(
      ({ dataDir }) =>
        existsSync(join(dataDir, "cold")) && readdirSync(join(dataDir, "cold")).length > 0,
    ),
  );
  const yes = await regions.confirmation();
  await regions.destroy("east");
  const promoted = await regions.promote(west[1], ...yes);
  expect(promoted.output, promoted.errorOutput).toContain("with the voters s0n3, s0n4");
  await expectData(west);

  await regions.destroy("west");
  for (const node of east) regions.spawn(node);
  await ready(east);
  await call(east[0], "SET", "cold", "old");
  spawn(west, "west");
  await ready(west);
  await expectData(west);
  await until("the old members have stopped", () => east.every(isSuperseded));

  await regions.destroy("east");
  for (const { dataDir } of east) rmSync(dataDir, { recursive: true });
  spawn(east, "east");
  for (const { name } of east) {
    const added = await call(west[0], "FERRITE.MEMBER", "ADD", name, "LEARNER", "WAIT", "100000");
    expect(added).not.toBeInstanceOf(RespError);
  }
  await ready(east);
  await expectData(east);
  const again = await regions.confirmation();
  await regions.destroy("west");
  const back = await regions.promote(east[0], ...again);
  expect(back.output, back.errorOutput).toContain("with the voters s0n1, s0n2");
  await expectData(east);
}, 240_000);

it.each([
  { title: "a promotion keeps every cold value that is intact on some standby node", lost: [] },
  { title: "a promotion fails and names a cold value that no standby node has", lost: ["k3"] },
])(
  "$title",
  async ({ lost }) => {
    regions = await TwoRegions.start({
      nodes: 2,
      settings: { maxdisk: "1gb", "debug-spill-bytes": "256" },
    });
    const [east, west] = [regions.nodesOf("east"), regions.nodesOf("west")];
    const keys = ["k0", "k1", "k2", "k3"];
    const valueOf = (key: string): string => `${key}.`.repeat(500);
    await until("the settings are committed", async () => {
      return (await call(east[0], "CONFIG", "SET", "maxdisk", "1gb")) === "OK";
    });
    await call(east[0], "MSET", ...keys.flatMap((key) => [key, valueOf(key)]));
    for (const [at, node] of west.entries()) {
      await until("the standby has the keys", async () => (await call(node, "EXISTS", "k0")) === 1);
      await call(node, "SAVE");
      const directory = join(node.dataDir, "cold");
      const path = join(directory, readdirSync(directory)[0]);
      const bytes = readFileSync(path);
      for (const key of [keys[at], ...lost]) bytes[bytes.indexOf(valueOf(key)) + 100] ^= 1;
      writeFileSync(path, bytes);
    }
    const yes = await regions.confirmation();
    await regions.destroy("east");
    const promoted = await regions.promote(west[0], ...yes);
    expect(promoted.output, promoted.errorOutput).toContain("with the voters s0n3, s0n4");
    expect(promoted.exitCode).toBe(lost.length);
    expect(promoted.errorOutput.includes('has lost 1 keys: "k3"')).toBe(lost.length > 0);
    for (const node of west) {
      for (const key of keys)
        expect(await call(node, "GET", key)).toBe(
          lost.some((one) => one === key) ? null : valueOf(key),
        );
      expect(node.shard.log(node.index)).not.toContain("k3");
    }
  },
  120_000,
);

it("a promotion waits for a shard whose standby node is down", async () => {
  regions = await TwoRegions.start({ shards: 2, nodes: 1 });
  const [east, west] = [regions.nodesOf("east"), regions.nodesOf("west")];
  const writers = new Writers(east[0], 2);
  await writers.advance(50);
  await writers.stop();
  for (const node of west) await call(node, "DBSIZE");
  const yes = await regions.confirmation();
  await west[1].shard.end(west[1].index, "SIGKILL");
  await regions.destroy("east");
  const partial = await regions.promote(west[0], ...yes);
  expect(partial.errorOutput).toContain("nothing was changed: no standby node of shard 1 responds");
  regions.spawn(west[1]);
  await west[1].shard.answers(west[1].index);
  const whole = await regions.promote(west[1], ...yes);
  expect(whole.output, whole.errorOutput).toContain("with the voters s0n2, s1n2");
  expect(await writers.missingAt(west[0])).toEqual([]);
}, 150_000);

it("the nodes of a shard that was left out of a promotion stop when they return, and refuse a later start", async () => {
  regions = await TwoRegions.start({ shards: 2, nodes: 1 });
  const [east, west] = [regions.nodesOf("east"), regions.nodesOf("west")];
  const yes = await regions.confirmation();
  const lost = [east[1], west[1]];
  await west[1].shard.end(west[1].index, "SIGKILL");
  await regions.destroy("east");
  const partial = await regions.promote(west[0], ...yes, "--without", "s1n1", "s1n2");
  expect(partial.output, partial.errorOutput).toMatch(/lost +shard 1/);
  expect(partial.errorOutput).toContain("some slots have no data");
  for (const node of lost) regions.spawn(node);
  await until("both nodes have stopped", () => lost.every(isSuperseded));
  const [, { shard, index }] = west;
  await shard.end(index, "SIGKILL");
  await regions.destroy("west");
  const loggedBefore = shard.log(index).length;
  regions.spawn(west[1]);
  await until("the node refuses to start", () =>
    shard.log(index).slice(loggedBefore).includes("s0n2 has been promoted in place of"),
  );
}, 150_000);

it("a promotion completes even if each standby node is killed and restarted partway through", async () => {
  regions = await TwoRegions.start({ nodes: 2 });
  const [east, west] = [regions.nodesOf("east"), regions.nodesOf("west")];
  await call(east[0], "SET", "kept", "value");
  for (const node of west) expect(await call(node, "GET", "kept")).toBe("value");
  const yes = await regions.confirmation();
  await regions.destroy("east");
  const promoting = regions.promote(west[0], ...yes);
  const isLeaving = ({ dataDir }: RegionNode) =>
    ["recovered", "before-recovery-1"].some((name) => existsSync(join(dataDir, name)));
  // The node that supplies the promoted cluster's data leaves the old cluster first, so the loop kills the nodes in the order in
  // which they leave.
  for (const waiting = new Set(west); waiting.size > 0;) {
    await until("a node leaves the old cluster", () => [...waiting].some(isLeaving));
    const node = [...waiting].find(isLeaving)!;
    waiting.delete(node);
    await node.shard.end(node.index, "SIGKILL");
    regions.spawn(node);
  }
  const promoted = await promoting;
  expect(promoted.output, promoted.errorOutput).toContain("with the voters s0n3, s0n4");
  for (const node of west) expect(await call(node, "GET", "kept")).toBe("value");
}, 150_000);

it("an old voter acknowledges no write while the promoted node is slow to reply", async () => {
  regions = await TwoRegions.start({ nodes: 1 });
  const [[old], [promoted]] = [regions.nodesOf("east"), regions.nodesOf("west")];
  const yes = await regions.confirmation();
  await regions.destroy("east");
  const result = await regions.promote(promoted, ...yes);
  expect(result.exitCode, result.errorOutput).toBe(0);
  const pid = promoted.shard.pid(promoted.index);
  process.kill(pid, "SIGSTOP");
  regions.spawn(old);
  await until("the old voter asks its standby", async () => {
    // The node refuses connections until its port is open.
    const reply = await call(old, "SET", "order", "paid").catch(() => null);
    expect(reply).not.toBe("OK");
    return reply instanceof RespError && reply.text.includes("checking that its standby");
  });
  process.kill(pid, "SIGCONT");
  await old.shard.ended(old.index);
  expect(isSuperseded(old)).toBe(true);
}, 150_000);
