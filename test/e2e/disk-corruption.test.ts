/**
 * Corrupt disks on real nodes (R42, R58): bits are flipped in logs and snapshots while a node is down. The node recovers every
 * acknowledged write from its peers and deletes no file. A single node has no peer to recover from, and refuses to start.
 */
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, describe, expect, it } from "vitest";
import {
  bodyOfARecord,
  corruptLog,
  corruptSnapshot,
  filesOf,
  flip,
  killAll,
  missing,
  repaired,
  settled,
  snapshotTaken,
  startAll,
  write,
} from "./corrupt-disks.ts";
import { TestCluster, report, until } from "./harness/cluster.ts";

const WRITES = 300;
const SETTINGS = { "log-segment-bytes": "1mb" };
/** These settings make a node take a snapshot long before the test's last write. */
const WITH_SNAPSHOTS = { ...SETTINGS, "snapshot-log-bytes": "64kb" };

const home = mkdtempSync(join(tmpdir(), "ferrite-damage-"));
const keyFile = join(home, "key-encryption-key");
writeFileSync(keyFile, randomBytes(32).toString("hex"), { mode: 0o600 });
const ENCRYPTED = { ...SETTINGS, "at-rest-encryption": "yes", "at-rest-key-file": keyFile };
const DISKS: readonly [string, Readonly<Record<string, string>>][] = [
  ["a plain disk", SETTINGS],
  ["an encrypted disk", ENCRYPTED],
];

let cluster: TestCluster | null = null;
afterEach(async () => {
  await cluster?.close();
  cluster = null;
});
afterAll(() => {
  rmSync(home, { recursive: true, force: true });
});

async function start(
  nodes: number,
  settings: Readonly<Record<string, string>> = SETTINGS,
): Promise<TestCluster> {
  cluster = await TestCluster.start({ nodes, settings });
  return cluster;
}

describe("when one of three disks is corrupt,", () => {
  it("an encrypted node restarts with a record that cannot be decrypted, and recovers all acknowledged writes (S40, R58)", async () => {
    const target = await start(3, ENCRYPTED);
    const leader = await target.leader();
    const node = (leader + 1) % 3;
    await write(target, leader, 1, WRITES);
    await settled(target);
    await target.end(node, "SIGKILL");
    const log = join(target.nodes[node].dataDir, "log");
    const name = readdirSync(log).find((each) => each.endsWith(".log"))!;
    flip(join(log, name), bodyOfARecord(join(log, name), 20_000));
    target.spawn(node);
    await target.ready(node);
    await repaired(target, node);
    await target.says(node, "data on disk is corrupt");
    expect(await missing(target, node, WRITES)).toEqual([]);
  });

  it("a corrupt snapshot is moved aside instead of deleted, and the state is recovered from the peers (R42)", async () => {
    const target = await start(3, WITH_SNAPSHOTS);
    const leader = await target.leader();
    const node = (leader + 1) % 3;
    await write(target, leader, 1, WRITES);
    await snapshotTaken(target, node);
    await settled(target);
    await target.end(node, "SIGKILL");
    corruptSnapshot(target, node);
    target.spawn(node);
    await target.ready(node);
    await repaired(target, node);
    expect(await missing(target, node, WRITES)).toEqual([]);
    expect(filesOf(target, node).some((name) => /snapshot-\d+-\d+\.damaged-1$/.test(name))).toBe(
      true,
    );
  });

  it("with repair-damaged-disk no, the node refuses to start and reports the file and offset", async () => {
    const target = await start(3);
    const node = ((await target.leader()) + 1) % 3;
    await write(target, node, 1, WRITES);
    await settled(target);
    await target.end(node, "SIGKILL");
    corruptLog(target, node, 150);
    const before = filesOf(target, node);
    target.spawn(node, { "repair-damaged-disk": "no" });
    await until("the node has exited", () => !target.isRunning(node));
    expect(target.log(node)).toMatch(/ferrite: .*\.log, byte offset \d+/);
    expect(filesOf(target, node)).toEqual(before);
  });

  it.each(DISKS)(
    "on %s, a node that has lost its vote record rejoins with a new ID and replaces its old membership (O07, R58)",
    async (_, settings) => {
      const target = await start(3, settings);
      const leader = await target.leader();
      const node = (leader + 1) % 3;
      await target.call(node, "ACL", "SAVE");
      await write(target, leader, 1, WRITES);
      await settled(target);
      const before = (await target.status(node)).get("id");
      await target.end(node, "SIGKILL");
      const { dataDir } = target.nodes[node];
      const log = join(dataDir, "log");
      const last = readdirSync(log).findLast((name) =>
        readFileSync(join(log, name)).some(Boolean),
      )!;
      flip(join(log, last), 3);
      flip(join(dataDir, "votes"), 20);
      flip(join(dataDir, "votes"), 532);
      target.spawn(node);
      await target.ready(node);
      const after = (await target.status(node)).get("id");
      expect(after).not.toBe(before);
      await target.says(node, "rejoins its cluster with a new node ID");
      await until("the new node ID is a voter", async () => {
        const members = JSON.stringify(await target.call(leader, "FERRITE.MEMBER", "LIST"));
        return members.includes(`"id","${String(after)}","role","voter"`);
      });
      expect(await missing(target, node, WRITES)).toEqual([]);
      expect(filesOf(target, node)).toContain("votes.damaged-1");
    },
  );
});

describe("two of three nodes whose logs are corrupt at different positions", () => {
  it.each([
    ["the old leader is intact", 0],
    ["a follower is intact", 1],
  ])("lose no acknowledged write when %s (R58)", async (_, intactOffset) => {
    const target = await start(3);
    const leader = await target.leader();
    await write(target, leader, 1, WRITES);
    await settled(target);
    await killAll(target);
    const corrupted = [0, 1, 2].filter((at) => at !== intactOffset).map((at) => (leader + at) % 3);
    corruptLog(target, corrupted[0], 60);
    corruptLog(target, corrupted[1], 240);
    const startedMs = Date.now();
    await startAll(target);
    report(`two damaged of three: all ready after ${Date.now() - startedMs} ms`);
    for (const { index } of target.nodes) {
      await repaired(target, index);
      expect(await missing(target, index, WRITES)).toEqual([]);
    }
    await write(target, corrupted[0], WRITES + 1, 10);
    await settled(target);
    expect(await missing(target, corrupted[1], WRITES + 10)).toEqual([]);
  });
});

describe("corruption on the disk of a single-node cluster", () => {
  it("prevents the node from starting if it is in the log, is reported with file and offset, and causes no file to be created or removed", async () => {
    const target = await start(1);
    await write(target, 0, 1, WRITES);
    await target.end(0, "SIGKILL");
    corruptLog(target, 0, 150);
    const before = filesOf(target, 0);
    target.spawn(0);
    await until("the node has exited", () => !target.isRunning(0));
    expect(target.log(0)).toMatch(/ferrite: .*Nothing was changed.*\.log, byte offset \d+/);
    expect(filesOf(target, 0)).toEqual(before);
  });

  it("loses nothing if it affects only a snapshot and the log is complete", async () => {
    const target = await start(1, { ...SETTINGS, "snapshot-log-bytes": "64kb" });
    await write(target, 0, 1, WRITES);
    await snapshotTaken(target, 0);
    await target.end(0, "SIGKILL");
    corruptSnapshot(target, 0);
    target.spawn(0);
    await target.ready(0);
    expect(await missing(target, 0, WRITES)).toEqual([]);
    await target.says(0, "nothing that this node acknowledged is missing");
  });
});
