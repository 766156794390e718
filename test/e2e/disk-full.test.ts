/** A disk that runs full stops writes, with a clear error, and nothing else; when there is room again they go on. */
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
/** Of a cluster of one, where writes wait for room in vain. Among three nobody may meet it. */
const ALONE = { "proposal-timeout-ms": "2000" };
const VALUE = "x".repeat(10_000);
/** More than is ever reserved ahead, and less than the disk holds when it is not filled. */
const WRITES = (4 * MEBIBYTE) / VALUE.length;

/** Less than the time after which a log worker counts as one that hangs. */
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

/** A cluster whose node1 has its data on the small disk. */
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

/** The error, or what came instead of one. */
function textOf(reply: RespValue): string {
  return reply instanceof RespError ? reply.text : `no error: ${JSON.stringify(reply)}`;
}

/** Writes until the first error; how many were acknowledged, and the error. */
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

/** Writes `refused` once the node says that its disk is full. What came before that may have been taken, or wait for room. */
async function writeInVain(client: RespClient): Promise<void> {
  await until("writes are refused because of the disk", async () => {
    return textOf(await client.call("SET", "early", "1")).startsWith("NOSPACE ");
  });
  expect(textOf(await client.call("SET", "refused", "1"))).toMatch(/^NOSPACE /);
}

/** Its time for a write is short, and the machine may have other things to do. */
async function writeAlone(client: RespClient, key: string, value: string): Promise<void> {
  await until(`${key} is taken`, async () => (await client.call("SET", key, value)) === "OK");
}

describe.skipIf(!canMount)("a full disk", () => {
  it("makes a cluster of one refuse writes and go on reading, and writes go on by themselves when there is room", async () => {
    const { cluster, disk } = await start(1, ALONE);
    const client = await cluster.client(0);
    await writeAlone(client, "first", "1");
    disk.fill();
    // Needs a segment of its own, for which there is no room.
    const other = await cluster.client(0);
    const waiting = other.call("SET", "large", "x".repeat(MEBIBYTE));
    const { written, error } = await writeUntilRefused(client, "w");
    report(`${written} writes fitted into the space that was reserved; then: ${error}`);
    expect(error).toMatch(/^(NOSPACE|UNKNOWNOUTCOME) /);
    await writeInVain(client);
    expect(await client.call("GET", "first")).toBe("1");
    expect(await client.call("EXISTS", "refused")).toBe(0);
    const ready = await fetch(`http://127.0.0.1:${cluster.nodes[0].httpPort}/readyz`);
    expect(ready.status).toBe(503);
    expect(await ready.text()).toContain("[-]disk failed");
    await cluster.says(0, "the disk is full");
    await staysAlive(cluster, disk);

    disk.relieve();
    // Refused where it has arrived behind a write that found the disk full.
    const late = textOf(await waiting);
    expect(late).toMatch(/^(NOSPACE |UNKNOWNOUTCOME |no error: "OK")/);
    other.close();
    await writeAlone(client, "again", "1");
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

  it("can be met by kill -9 as well: the node starts on it, serves reads, says that it is full, and goes on when there is room", async () => {
    const { cluster, disk } = await start(1, { ...ALONE, "snapshot-log-bytes": "64kb" });
    const client = await cluster.client(0);
    for (let at = 0; at < 20; at++) await writeAlone(client, `s:${at}`, VALUE);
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
    await writeInVain(last);
    disk.relieve();
    await cluster.ready(0);
    await writeAlone(last, "again", "1");
    expect(await last.call("EXISTS", "refused")).toBe(0);
    for (let at = 0; at < written; at++) {
      expect(await last.call("STRLEN", `w:${at}`)).toBe(VALUE.length);
    }
    last.close();
  });

  it("of a follower does not stop the cluster, and the follower catches up by itself when there is room", async () => {
    // For so long it answers when it can take nothing more in: longer than a busy machine takes to ask.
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
    // It cannot store the latest writes, so it must not serve a linearizable read.
    expect(textOf(await full.call("STRLEN", "w:0"))).toMatch(/^CLUSTERDOWN /);
    await full.call("FERRITE.CONSISTENCY", "local");
    expect(await full.call("STRLEN", "w:0")).toBe(VALUE.length);
    await until("another node leads", async () => (await cluster.leader()) !== 0);

    disk.relieve();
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

  it("of the leader does not stop the cluster either: another node leads, and no client of the others gets an error", async () => {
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
    disk.relieve();
    await cluster.ready(0);
    expect(await load.violations(0)).toEqual([]);
  });
});

/** Also while an entry that found no room holds up all behind it. */
async function staysAlive(cluster: TestCluster, disk: SmallDisk): Promise<void> {
  const { httpPort } = cluster.nodes[0];
  const answer = await fetch(`http://127.0.0.1:${httpPort}/livez`, {
    signal: AbortSignal.timeout(ALIVE_WITHIN_MS),
  });
  expect(answer.status).toBe(200);
  expect(disk.freeBytes).toBeLessThan(VALUE.length);
}

/** Asks for it until it is so: a hand-over may fail on a busy machine, and an election may follow one. */
async function letLead(cluster: TestCluster, node: number): Promise<void> {
  await until(`node${node + 1} leads`, async () => {
    const leader = await cluster.leader();
    if (leader === node) return true;
    await cluster.call(leader, "FERRITE.LEADER", "TRANSFER", cluster.nodes[node].name);
    return false;
  });
}
