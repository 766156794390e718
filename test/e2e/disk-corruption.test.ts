/**
 * Corrupt disks on real nodes (R42, R58): bits are flipped in logs and snapshots while a node is down. The node recovers every
 * acknowledged write from its peers and deletes no file. A single node has no peer to recover from, and refuses to start.
 */
import { randomBytes } from "node:crypto";
import { mkdtempSync, readFileSync, readdirSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, describe, expect, it } from "vitest";
import { TestCluster, report, until } from "./harness/cluster.ts";

const WRITES = 300;
/** The size of a log record's header. */
const recordHeaderBytes = 64;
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

function key(number: number): string {
  return `key:${number}`;
}

function valueOf(number: number): string {
  return `<value ${number}>`.padEnd(200, "v");
}

/** Writes `count` keys, numbered from `from`, and expects each write to be acknowledged. */
async function write(
  target: TestCluster,
  node: number,
  from: number,
  count: number,
): Promise<void> {
  const client = await target.client(node);
  for (let at = from; at < from + count; at += 1) {
    expect(await client.call("SET", key(at), valueOf(at))).toBe("OK");
  }
  client.close();
}

/** Returns the numbers of the acknowledged writes that are missing or wrong on a node. */
async function missing(target: TestCluster, node: number, count: number): Promise<number[]> {
  const client = await target.client(node);
  const numbers = Array.from({ length: count }, (_, at) => at + 1);
  const values = (await client.call("MGET", ...numbers.map(key))) as readonly (string | null)[];
  client.close();
  return numbers.filter((number, at) => values[at] !== valueOf(number));
}

/** Waits until all nodes have the same last and applied index. */
async function settled(target: TestCluster): Promise<void> {
  await until("all nodes have the same log", async () => {
    const facts = await Promise.all(target.nodes.map(({ index }) => target.status(index)));
    const positions = facts.map((each) => `${each.get("last_index")} ${each.get("applied_index")}`);
    return new Set(positions).size === 1;
  });
}

async function killAll(target: TestCluster): Promise<void> {
  await Promise.all(target.nodes.map(({ index }) => target.end(index, "SIGKILL")));
}

async function startAll(target: TestCluster): Promise<void> {
  for (const { index } of target.nodes) target.spawn(index);
  await Promise.all(target.nodes.map(({ index }) => target.ready(index)));
}

function flip(path: string, offset: number): void {
  const bytes = readFileSync(path);
  bytes[offset] ^= 0x20;
  writeFileSync(path, bytes);
}

/** Returns the offset of the body of the first record after `offset`. A bit flipped between records would have no effect. */
function bodyOfARecord(path: string, offset: number): number {
  const header = readFileSync(path).indexOf("FREC", offset);
  if (header < 0) throw new Error(`${path} has no record behind ${offset}`);
  return header + recordHeaderBytes;
}

/** Flips a bit in a node's Raft log, inside the value of the write with the given number. */
function corruptLog(target: TestCluster, node: number, number: number): void {
  const directory = join(target.nodes[node].dataDir, "log");
  for (const name of readdirSync(directory).filter((each) => each.endsWith(".log"))) {
    const offset = readFileSync(join(directory, name)).indexOf(`<value ${number}>`);
    if (offset >= 0) return flip(join(directory, name), offset + 20);
  }
  throw new Error(`write ${number} is not in the log of node ${node}`);
}

function corruptSnapshot(target: TestCluster, node: number): void {
  const directory = join(target.nodes[node].dataDir, "snapshots");
  const name = readdirSync(directory).findLast((each) => /^snapshot-\d+-\d+$/.test(each))!;
  flip(join(directory, name), 2000);
}

/** Lists the node's files. The lock file is left out, because a node removes it when it exits without being killed. */
function filesOf(target: TestCluster, node: number): string[] {
  const { dataDir } = target.nodes[node];
  const names = readdirSync(dataDir, { recursive: true, encoding: "utf8" });
  return names.filter((name) => name !== "lock").toSorted();
}

async function snapshotTaken(target: TestCluster, node: number): Promise<void> {
  await until("a snapshot was taken", async () => {
    return Number((await target.info(node, "raft")).get("raft_snapshot_index")) > 0;
  });
}

/** Waits until the repair is complete: the log has regained its former length, and the node may become leader again. */
async function repaired(target: TestCluster, node: number): Promise<void> {
  await until(`node ${node} is repaired`, async () => {
    return (await target.status(node)).get("disk_missing_up_to") === null;
  });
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

  it.each(["a follower", "the old leader"])(
    "%s restarts with a flipped bit in its log, and recovers all acknowledged writes (R42, R58)",
    async (who) => {
      const target = await start(3);
      const leader = await target.leader();
      const node = who === "a follower" ? (leader + 1) % 3 : leader;
      const other = (node + 1) % 3;
      await write(target, other, 1, WRITES);
      await settled(target);
      await target.end(node, "SIGKILL");
      await write(target, other, WRITES + 1, 20);
      corruptLog(target, node, 150);
      target.spawn(node);
      await target.ready(node);
      await target.says(node, "data on disk is corrupt");
      const location = /"file":"[^"]+\.log","offsetBytes":\d+/;
      await until("the file and offset are logged", () => location.test(target.log(node)));
      await repaired(target, node);
      await until("the end of the repair is logged", () =>
        target.log(node).includes("the repair of the corrupt log is complete"),
      );
      expect(await missing(target, node, WRITES + 20)).toEqual([]);
      expect(filesOf(target, node).some((name) => name.endsWith(".log.damaged-1"))).toBe(true);
      expect(filesOf(target, node)).not.toContain("repair");
      const facts = await target.status(node);
      expect(Number(facts.get("disk_damages"))).toBeGreaterThan(0);
      const audit = await target.call(node, "FERRITE.AUDIT", "RECENT", "200");
      expect(JSON.stringify(audit)).toContain("disk.repaired");
      // The node counts towards the quorum again: with another node down, every write needs it.
      await target.end(other, "SIGKILL");
      await write(target, node, WRITES + 21, 5);
      expect(await missing(target, node, WRITES + 25)).toEqual([]);
    },
  );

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
