/** A full disk must stop only writes, with a clear error. Writes must resume when space is freed. */
import { afterEach, describe, expect, it } from "vitest";
import { TestCluster, report, until } from "./harness/cluster.ts";
import { RespError, type RespClient, type RespValue } from "./harness/resp-client.ts";
import { SmallDisk } from "./harness/small-disk.ts";
import { Load } from "./load/load.ts";

const MEBIBYTE = 1024 ** 2;
const DISK_BYTES = 16 * MEBIBYTE;
const SETTINGS = {
  "log-segment-bytes": "1mb",
  "snapshot-log-bytes": "100mb",
  "disk-stall-timeout-ms": "0",
};
/**
 * Settings for the single-node tests, in which writes time out while they wait for disk space. The three-node tests keep the
 * default timeout, because none of their writes may time out.
 */
const ALONE = { "proposal-timeout-ms": "2000" };
const VALUE = "x".repeat(10_000);
/** These writes total 4 MiB: more than the Raft log preallocates, but less than the empty disk holds. */
const WRITES = (4 * MEBIBYTE) / VALUE.length;

/**
 * How quickly /livez must respond. This is shorter than the time after which the thread that writes the Raft log is considered
 * hung.
 */
const ALIVE_WITHIN_MS = 5000;

const canMount = SmallDisk.isPossible();
if (!canMount) report("this user may not mount a tmpfs: the tests of a full disk are skipped");

let cluster: TestCluster | null = null;
let disk: SmallDisk | null = null;
afterEach(async () => {
  await cluster?.close();
  disk?.unmount();
  cluster = null;
  disk = null;
});

/** Starts a cluster whose node1 keeps its data on the small disk. */
async function start(
  nodes: number,
  settings: Readonly<Record<string, string>> = {},
): Promise<{ cluster: TestCluster; disk: SmallDisk }> {
  const mounted = SmallDisk.mount(DISK_BYTES);
  if (mounted === null)
    throw new Error("a tmpfs could be mounted a moment ago, and now it can not");
  disk = mounted;
  cluster = await TestCluster.start({
    nodes,
    settings: { ...SETTINGS, ...settings },
    dataDir: (name) => (name === "node1" ? mounted.directory : null),
  });
  return { cluster, disk };
}

/** Returns the text of an error reply, or a description of any other reply. */
function textOf(reply: RespValue): string {
  return reply instanceof RespError ? reply.text : `no error: ${JSON.stringify(reply)}`;
}

/** Writes until the first error. Returns the number of acknowledged writes, and the error. */
async function writeUntilRefused(
  client: RespClient,
  prefix: string,
): Promise<{ written: number; error: string }> {
  for (let written = 0; written < WRITES; written++) {
    const reply = await client.call("SET", `${prefix}:${written}`, VALUE);
    if (reply instanceof RespError) return { written, error: reply.text };
  }
  throw new Error(`${WRITES} writes were taken`);
}

/**
 * Waits until writes fail with NOSPACE, then checks that a write to the key "refused" fails too. Only that key is certain to stay
 * unwritten, because the earlier attempts may have been applied or may still be waiting for space.
 */
async function expectWritesRefused(client: RespClient): Promise<void> {
  await until("writes are refused because of the disk", async () => {
    return textOf(await client.call("SET", "early", "1")).startsWith("NOSPACE ");
  });
  expect(textOf(await client.call("SET", "refused", "1"))).toMatch(/^NOSPACE /);
}

/** Retries the write, because the proposal timeout is short and the machine may be busy. */
async function writeWithRetry(client: RespClient, key: string, value: string): Promise<void> {
  await until(`${key} is written`, async () => (await client.call("SET", key, value)) === "OK");
}

describe.skipIf(!canMount)("a full disk", () => {
  it("makes a single node refuse writes but serve reads, and writes resume when space is freed", async () => {
    const { cluster, disk } = await start(1, ALONE);
    const client = await cluster.client(0);
    await writeWithRetry(client, "first", "1");
    disk.fill();
    // This value needs a new Raft log segment, for which the disk has no space.
    const other = await cluster.client(0);
    const waiting = other.call("SET", "large", "x".repeat(MEBIBYTE));
    const { written, error } = await writeUntilRefused(client, "w");
    report(`${written} writes fitted into the space that was reserved; then: ${error}`);
    expect(error).toMatch(/^(NOSPACE|UNKNOWNOUTCOME) /);
    await expectWritesRefused(client);
    expect(await client.call("GET", "first")).toBe("1");
    expect(await client.call("EXISTS", "refused")).toBe(0);
    const ready = await fetch(`http://127.0.0.1:${cluster.nodes[0].httpPort}/readyz`);
    expect(ready.status).toBe(503);
    expect(await ready.text()).toContain("[-]disk failed");
    await cluster.says(0, "the disk is full");
    await staysAlive(cluster, disk);

    disk.freeSpace();
    // The large write may have been refused too, if it arrived after another write had found the disk full.
    const late = textOf(await waiting);
    expect(late).toMatch(/^(NOSPACE |UNKNOWNOUTCOME |no error: "OK")/);
    other.close();
    await writeWithRetry(client, "again", "1");
    await cluster.ready(0);
    expect(await client.call("EXISTS", "refused")).toBe(0);
    if (late.startsWith("NOSPACE ")) expect(await client.call("EXISTS", "large")).toBe(0);
    for (let at = 0; at < written; at++)
      expect(await client.call("STRLEN", `w:${at}`)).toBe(VALUE.length);
    client.close();

    await cluster.end(0, "SIGKILL");
    cluster.spawn(0);
    await cluster.ready(0);
    expect(await cluster.call(0, "MGET", "first", "again", "refused")).toEqual(["1", "1", null]);
    for (let at = 0; at < written; at++) {
      expect(await cluster.call(0, "STRLEN", `w:${at}`)).toBe(VALUE.length);
    }
  });

  it("lets a node restart after kill -9: it serves reads, refuses writes, and resumes when space is freed", async () => {
    const { cluster, disk } = await start(1, { ...ALONE, "snapshot-log-bytes": "64kb" });
    const client = await cluster.client(0);
    for (let at = 0; at < 20; at++) await writeWithRetry(client, `s:${at}`, VALUE);
    await until("there is a snapshot to be read", () => cluster.log(0).includes("took a snapshot"));
    disk.fill();
    const { written } = await writeUntilRefused(client, "w");
    client.close();
    for (const signal of ["SIGKILL", "SIGTERM", "SIGKILL"] as const) {
      await cluster.end(0, signal);
      disk.fill();
      cluster.spawn(0);
      await until("the node serves reads", async () => {
        if (!cluster.isRunning(0)) throw new Error(`it does not start:\n${cluster.log(0)}`);
        return (await cluster.call(0, "STRLEN", "s:0").catch(() => null)) === VALUE.length;
      });
      const again = await cluster.client(0);
      const { error } = await writeUntilRefused(again, `after-${signal}`);
      again.close();
      expect(error).toMatch(/^(NOSPACE|UNKNOWNOUTCOME) /);
    }
    await cluster.end(0, "SIGKILL");
    cluster.spawn(0);
    await until("the node serves reads", async () => {
      return (await cluster.call(0, "STRLEN", "s:0").catch(() => null)) === VALUE.length;
    });
    const last = await cluster.client(0);
    await expectWritesRefused(last);
    disk.freeSpace();
    await cluster.ready(0);
    await writeWithRetry(last, "again", "1");
    expect(await last.call("EXISTS", "refused")).toBe(0);
    for (let at = 0; at < written; at++) {
      expect(await last.call("STRLEN", `w:${at}`)).toBe(VALUE.length);
    }
    last.close();
  });

  it("on a follower does not stop the cluster, and the follower catches up when space is freed", async () => {
    // Raise the ACL staleness limit, so that the follower keeps serving clients for the whole test although it cannot append to its
    // log.
    const { cluster, disk } = await start(3, { "acl-max-staleness-ms": "600000" });
    await letLead(cluster, 1);
    disk.fill();
    const client = await cluster.client(1);
    for (let written = 0; written < WRITES; written++) {
      expect(await client.call("SET", `w:${written}`, VALUE)).toBe("OK");
    }
    await until("the follower says that its disk is full", () =>
      cluster.log(0).includes("the disk is full"),
    );
    const full = await cluster.client(0);
    expect(textOf(await full.call("SET", "through-the-full", "1"))).toMatch(/^NOSPACE /);
    // The follower cannot store the latest writes, so it must not serve a linearizable read.
    expect(textOf(await full.call("STRLEN", "w:0"))).toMatch(/^CLUSTERDOWN /);
    await full.call("FERRITE.CONSISTENCY", "local");
    expect(await full.call("STRLEN", "w:0")).toBe(VALUE.length);
    await until("another node leads", async () => (await cluster.leader()) !== 0);

    disk.freeSpace();
    await client.call("SET", "last", "1");
    expect(await client.call("WAIT", "2", "100000")).toBe(2);
    await until(
      "the follower takes writes",
      async () => (await full.call("INCR", "through")) === 1,
    );
    for (let at = 0; at < WRITES; at++)
      expect(await full.call("STRLEN", `w:${at}`)).toBe(VALUE.length);
    full.close();
    client.close();
  });

  it("on the leader causes a failover, and clients of the other nodes get no error", async () => {
    const { cluster, disk } = await start(3);
    await letLead(cluster, 0);
    const load = new Load(cluster, { name: "full-leader", nodes: [1, 2] });
    await load.start();
    await load.acknowledged(20);
    load.mark();
    disk.fill();
    const client = await cluster.client(1);
    for (let written = 0; written < WRITES; written++) {
      expect(await client.call("SET", `w:${written}`, VALUE)).toBe("OK");
    }
    await load.acknowledged(20);
    const gapMs = load.longestGapMs();
    await load.stop();
    client.close();
    await cluster.says(0, "the disk is full");
    report(
      `the leader's disk ran full: longest pause of a client on another node ${Math.round(gapMs)} ms`,
    );
    await until("another node leads", async () => (await cluster.leader()) !== 0);
    expect(load.count("refused") + load.count("unknown")).toBe(0);
    disk.freeSpace();
    await cluster.ready(0);
    expect(await load.violations(0)).toEqual([]);
  });
});

/** Expects /livez to succeed, even while an entry that waits for space blocks all later entries. */
async function staysAlive(cluster: TestCluster, disk: SmallDisk): Promise<void> {
  const { httpPort } = cluster.nodes[0];
  const response = await fetch(`http://127.0.0.1:${httpPort}/livez`, {
    signal: AbortSignal.timeout(ALIVE_WITHIN_MS),
  });
  expect(response.status).toBe(200);
  expect(disk.freeBytes).toBeLessThan(VALUE.length);
}

/** Requests leadership transfers until `node` leads. On a busy machine, a transfer may fail or be followed by an election. */
async function letLead(cluster: TestCluster, node: number): Promise<void> {
  await until(`node${node + 1} leads`, async () => {
    const leader = await cluster.leader();
    if (leader === node) return true;
    await cluster.call(leader, "FERRITE.LEADER", "TRANSFER", cluster.nodes[node].name);
    return false;
  });
}
