/**
 * Tests a real leader process whose disk stalls. Its heartbeats continue, but its log worker, the thread that writes the Raft log,
 * hangs (R50).
 */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, it } from "vitest";
import { TestCluster, pause, report, until } from "./harness/cluster.ts";
import { eventually } from "./harness/eventually.ts";
import { HungDisk } from "./harness/hung-disk.ts";
import { Load } from "./load/load.ts";

const ELECTION_TIMEOUT_MS = 1000;
/** The value 0, which is Ferrite's default, makes a node detect a disk stall after one election timeout. */
const STALLS = { "disk-stall-timeout-ms": "0" };
const ROUNDS = 3;
/** The number of acknowledged writes that each connection must see before, during and after the stall. */
const WARM_WRITES = 64;

interface LogLine {
  /** The time of the log line, in Unix ms. */
  readonly time: number;
  readonly msg: string;
  readonly role?: string;
  readonly term?: number;
}

/**
 * The delay before the second signal. It exceeds half a second, within which the node would ignore a repeated signal as a
 * duplicate.
 */
const SECOND_SIGNAL_AFTER_MS = 600;

let cluster: TestCluster;
/**
 * A single-node cluster whose shutdown takes 25 s. To save time, the shutdown starts before the other tests and is checked in the
 * last one.
 */
let alone: TestCluster;
let singleNodeExit: Promise<number | null>;
const flags = mkdtempSync(join(tmpdir(), "ferrite-hung-disk-"));
const disks = new Map<string, HungDisk>();
beforeAll(async () => {
  cluster = await TestCluster.start({
    settings: { ...STALLS, "election-timeout-ms": String(ELECTION_TIMEOUT_MS) },
    environmentOf: (name) => diskOf(name).environment,
  });
  alone = await TestCluster.start({
    nodes: 1,
    settings: STALLS,
    environmentOf: () => diskOf("alone").environment,
  });
  await hangInKernel(alone, 0, "alone");
  singleNodeExit = alone.end(0, "SIGTERM");
});
afterAll(async () => {
  await cluster.close();
  await alone.close();
  rmSync(flags, { recursive: true });
});

function diskOf(name: string): HungDisk {
  const disk = disks.get(name) ?? new HungDisk(join(flags, name));
  disks.set(name, disk);
  return disk;
}

/** Blocks one of the node's threads in the kernel, where Node.js cannot terminate it. */
async function hangInKernel(nodes: TestCluster, index: number, disk: string): Promise<void> {
  const from = nodes.log(index).length;
  const client = await nodes.client(index);
  diskOf(disk).hangInKernel();
  // This write is never acknowledged.
  client.call("SET", "never", "acknowledged").catch(() => undefined);
  await until("the disk hangs", () => nodes.log(index).slice(from).includes("the disk is stalled"));
}

/** Returns the lines that a node has logged since `fromMs`. */
function logLines(index: number, fromMs: number): LogLine[] {
  const lines = cluster.log(index).split("\n").slice(0, -1);
  return lines
    .map((line) => JSON.parse(line) as Omit<LogLine, "time"> & { readonly time: string })
    .map((line) => ({ ...line, time: Date.parse(line.time) }))
    .filter(({ time }) => time >= fromMs);
}

/** Waits for the first matching log line since `fromMs`, and returns its time in Unix ms. */
async function loggedAtMs(
  index: number,
  fromMs: number,
  matches: (line: LogLine) => boolean,
): Promise<number> {
  let found: LogLine | undefined;
  await until("the line in the log", () => {
    found = logLines(index, fromMs).find(matches);
    return found !== undefined;
  });
  return found!.time;
}

/** Returns the leader and its term, both from the same status reply. */
async function leaderAndTerm(): Promise<{ readonly leader: number; readonly term: number }> {
  for (;;) {
    const leader = await cluster.leader();
    const facts = await cluster.status(leader);
    if (facts.get("role") === "leader") return { leader, term: Number(facts.get("term")) };
  }
}

describe("a leader whose Raft log writes hang", () => {
  it("is replaced, and clients of the other nodes see no error (R50)", async () => {
    for (let round = 1; round <= ROUNDS; round++) {
      const { leader: old, term: oldTerm } = await leaderAndTerm();
      const others = cluster.nodes.map(({ index }) => index).filter((index) => index !== old);
      const load = new Load(cluster, { name: `stall:${round}`, nodes: others });
      await load.start();
      await load.acknowledged(WARM_WRITES);
      load.mark();
      const hungAtMs = Date.now();
      diskOf(cluster.nodes[old].name).hang();
      try {
        const stallAtMs = await loggedAtMs(old, hungAtMs, ({ msg }) =>
          msg.startsWith("the disk is stalled"),
        );
        let successor = -1;
        await until("another node leads", () => {
          successor = others.find((index) => leaderLine(index, oldTerm) !== undefined) ?? -1;
          return successor !== -1;
        });
        const leadsAtMs = leaderLine(successor, oldTerm)!.time;
        report(
          `round ${round}: told as a stall ${stallAtMs - hungAtMs} ms after the disk stopped; another node led ` +
            `${leadsAtMs - stallAtMs} ms later; election timeout ${ELECTION_TIMEOUT_MS} ms`,
        );
        await load.acknowledged(WARM_WRITES);
        report(
          `         longest pause of a client on another node: ${Math.round(load.longestGapMs())} ms`,
        );

        await eventually(async () => {
          const facts = await cluster.status(old);
          expect(facts.get("role")).toBe("follower");
          expect(Number(facts.get("disk_stalled_ms"))).toBeGreaterThan(ELECTION_TIMEOUT_MS);
        });
        const ready = await fetch(`http://127.0.0.1:${cluster.nodes[old].httpPort}/readyz`);
        expect(ready.status).toBe(503);
        expect(await ready.text()).toMatch(
          /\[-\]disk failed: the disk has been stalled for \d+ ms/,
        );
        const metrics = await fetch(`http://127.0.0.1:${cluster.nodes[old].httpPort}/metrics`);
        expect(await metrics.text()).toMatch(/^ferrite_disk_stalled_seconds [1-9]/m);
      } finally {
        diskOf(cluster.nodes[old].name).recover();
      }
      await cluster.ready(old);
      await loggedAtMs(old, hungAtMs, ({ msg }) => msg === "the disk responds again");
      load.mark();
      await load.acknowledged(WARM_WRITES);
      await load.stop();
      expect(load.count("refused") + load.count("unknown")).toBe(0);
      // Retries, because the machine's real disk may stall at any time too.
      await eventually(async () => {
        const facts = await cluster.status(old);
        expect(facts.get("disk_stalled_ms")).toBeNull();
        expect(facts.get("disk_stalls")).toBeGreaterThan(0);
      });
      for (const { index } of cluster.nodes) expect(await load.violations(index)).toEqual([]);
      // The restart resets the node's stall counter for the next round.
      await cluster.end(old, "SIGTERM");
      cluster.spawn(old);
      await cluster.ready(old);
    }
  });
});

describe("a node whose Raft log writes hang forever", () => {
  it("exits on a second SIGTERM, with status 143", async () => {
    const leader = await cluster.leader();
    await hangInKernel(cluster, leader, cluster.nodes[leader].name);
    const pid = cluster.pid(leader);
    const from = cluster.log(leader).length;
    const end = cluster.end(leader, "SIGTERM");
    await until("the node has handled the first signal", () => {
      return cluster.log(leader).slice(from).includes('"msg":"stopping"');
    });
    await pause(SECOND_SIGNAL_AFTER_MS);
    process.kill(pid, "SIGTERM");
    expect(await end).toBe(143);
  });

  it("exits with status 1 when the graceful shutdown times out", async () => {
    expect(await singleNodeExit).toBe(1);
    await alone.says(0, "the node did not stop in time");
  });
});

/**
 * Returns the log line in which a node became leader in a term after `term`. It searches the whole log, because on a busy machine
 * the election may precede the stall.
 */
function leaderLine(index: number, term: number): LogLine | undefined {
  return logLines(index, 0).find(
    (line) => line.msg === "role changed" && line.role === "leader" && Number(line.term) > term,
  );
}
