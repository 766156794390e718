/** Processes and machines that are paused or suspended, and then resume (R29, R50). */
import { mkdtempSync, rmSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, afterEach, beforeAll, describe, expect, it } from "vitest";
import { TestCluster, pause, report, until } from "./harness/cluster.ts";
import { RespError, type RespClient } from "./harness/resp-client.ts";
import { SleepingMachine } from "./harness/sleeping-machine.ts";
import { outcomeOf, settled } from "./load/outcome.ts";
import { Load } from "./load/load.ts";

const ROUNDS = 3;
const NODES = [0, 1, 2];
const QUEUE_BYTES = 1024 ** 2;
const VALUE = "x".repeat(1000);
/** These are more writes than the proposal queue holds. */
const FLOOD_WRITES = 3000;
/**
 * The flood needs many clients, because a single one would be throttled before the queue is full. Each client may always have a few
 * writes in flight, and with this many clients those writes fill the queue.
 */
const FLOOD_CLIENTS = 30;

/** The node whose machine can be suspended. */
const SUSPENDED_NODE = 2;
const HOUR_SECONDS = 3600;
const STALENESS_MS = 100_000;
/**
 * The time that the node may take to notice a suspension. It is well below STALENESS_MS, and longer than libfaketime needs to pick
 * up a clock change.
 */
const NOTICE_MS = 60_000;
/** After a clock step, the node must reconfirm its ACL state within this time. */
const RENEWAL_MS_MAX = 1000;
/** The number of clock steps to try, because on a busy machine the node may miss RENEWAL_MS_MAX. */
const ATTEMPTS_MAX = 10;

const files = mkdtempSync(join(tmpdir(), "ferrite-sleeping-machine-"));
const machine = SleepingMachine.create(join(files, "machine"));
let cluster: TestCluster;
const paused = new Set<number>();
beforeAll(async () => {
  cluster = await TestCluster.start({
    settings: {
      "proposal-timeout-ms": "30000",
      "proposal-queue-bytes": String(QUEUE_BYTES),
      "acl-max-staleness-ms": String(STALENESS_MS),
    },
    launcherOf: (node) => (node === SUSPENDED_NODE ? (machine?.launcher ?? []) : []),
    environmentOf: (name) =>
      name === `node${SUSPENDED_NODE + 1}` ? (machine?.environment ?? {}) : {},
  });
});
afterEach(() => {
  for (const node of paused) resume(node);
});
afterAll(async () => {
  await cluster.close();
  rmSync(files, { recursive: true });
});

function pauseNode(node: number): void {
  process.kill(cluster.pid(node), "SIGSTOP");
  paused.add(node);
}

function resume(node: number): void {
  process.kill(cluster.pid(node), "SIGCONT");
  paused.delete(node);
}

it("a node logs that it stalled because the operating system did not run it", async () => {
  pauseNode(0);
  await pause(2000);
  resume(0);
  const stallMessage =
    /"lateMs":\d{3,},.*stalled because the operating system did not run the process/;
  await expect.poll(() => cluster.log(0)).toMatch(stallMessage);
  await cluster.caughtUp();
});

it("a paused leader serves no stale linearizable read after it resumes, and its clients' writes are applied once (R29)", async () => {
  for (let round = 0; round < ROUNDS; round++) {
    const leader = await cluster.leader();
    const other = (leader + 1) % 3;
    const load = new Load(cluster, { name: `paused${round}`, nodes: NODES });
    await load.start();
    await load.acknowledged(20);
    const reader = await cluster.client(leader);
    await reader.call("FERRITE.CONSISTENCY", "linearizable");
    const before = await cluster.client(leader);
    expect(await before.call("SET", "newest", "old")).toBe("OK");

    pauseNode(leader);
    const read = reader.call("GET", "newest");
    const writer = await cluster.client(other);
    expect(await writer.call("SET", "newest", `new ${round}`)).toBe("OK");
    resume(leader);
    const reply = await read;
    if (!(reply instanceof RespError)) expect(reply).toBe(`new ${round}`);
    load.mark();
    await load.acknowledged(20);
    await load.stop();
    expect(load.count("refused"), "writes refused").toBe(0);
    for (const node of NODES) expect(await load.violations(node)).toEqual([]);
    for (const client of [reader, before, writer]) client.close();
  }
});

it("while the followers are paused, the leader refuses writes beyond proposal-queue-bytes, and commits the queued writes once they resume", async () => {
  const leader = await cluster.leader();
  const others = NODES.filter((node) => node !== leader);
  const clients = await Promise.all(
    Array.from({ length: FLOOD_CLIENTS }, () => cluster.client(leader)),
  );
  const [client] = clients;
  for (const node of others) pauseNode(node);
  const commands = Array.from({ length: FLOOD_WRITES }, (_, at) => ["SET", `flood:${at}`, VALUE]);
  const replies = commands
    .flatMap((words, at) => clients[at % FLOOD_CLIENTS].pipeline([words]))
    .map(settled);
  // The error replies are queued behind the pending writes, so the test checks the leader's counters instead.
  await until("writes were refused", async () => {
    const statistics = await cluster.info(leader, "commandstats");
    return Number(/rejected_calls=(\d+)/.exec(statistics.get("cmdstat_set") ?? "")?.[1] ?? 0) > 0;
  });
  for (const node of others) resume(node);
  const outcomes = (await Promise.all(replies)).map(outcomeOf);
  const taken = outcomes.filter((outcome) => outcome === "acknowledged").length;
  report(
    `of ${FLOOD_WRITES} writes ${taken} waited for the others, ${FLOOD_WRITES - taken} were refused`,
  );
  expect(outcomes).not.toContain("unknown");
  expect(taken).toBeGreaterThan(0);
  expect(taken).toBeLessThan(FLOOD_WRITES);
  await until("a write is accepted", async () => (await client.call("SET", "after", "1")) === "OK");
  for (const node of NODES) {
    const reader = await cluster.client(node);
    await reader.call("FERRITE.CONSISTENCY", "linearizable");
    const found = await Promise.all(reader.pipeline(commands.map(([, key]) => ["EXISTS", key])));
    expect(found).toEqual(outcomes.map((outcome) => (outcome === "acknowledged" ? 1 : 0)));
    reader.close();
  }
  for (const each of clients) each.close();
});

describe.skipIf(machine === null)("a node on a machine", () => {
  /**
   * Steps the wall clock, then keeps sending requests until the node's deadline for reconfirming its ACL state has passed. Returns
   * false if any request was refused.
   */
  async function isServedAllTheTime(client: RespClient): Promise<boolean> {
    const logged = cluster.log(SUSPENDED_NODE).length;
    machine!.setWallClock(HOUR_SECONDS);
    let isServed = true;
    const probe = async (): Promise<void> => {
      const reply = await client.call("ECHO", "still here");
      if (reply instanceof RespError) expect(reply.text).toMatch(/^CLUSTERDOWN /);
      else expect(reply).toBe("still here");
      isServed &&= !(reply instanceof RespError);
    };
    await until("the clock has jumped", async () => {
      await probe();
      return cluster.log(SUSPENDED_NODE).slice(logged).includes("the wall clock jumped");
    });
    const endMs = Date.now() + RENEWAL_MS_MAX + 200;
    while (Date.now() < endMs) {
      await probe();
      await pause(5);
    }
    return isServed;
  }
  it("whose wall clock is stepped keeps serving its clients without errors", async () => {
    const client = await cluster.client(SUSPENDED_NODE);
    for (let attempt = 1; !(await isServedAllTheTime(client)); attempt++) {
      expect(attempt, "clock steps that each caused a refusal").toBeLessThan(ATTEMPTS_MAX);
    }
    client.close();
  });

  it("that was suspended rejects all requests until it has refreshed its ACL state", async () => {
    const client = await cluster.client(SUSPENDED_NODE);
    expect(await client.call("SET", "before", "sleep")).toBe("OK");
    const others = NODES.filter((node) => node !== SUSPENDED_NODE);
    // With the other nodes paused, the suspended node cannot learn which ACL changes it has missed.
    for (const node of others) pauseNode(node);
    machine!.suspend(HOUR_SECONDS);
    await until(
      "the node rejects all requests",
      async () => (await client.call("GET", "before")) instanceof RespError,
      NOTICE_MS,
    );
    const refusal = await client.call("GET", "before");
    expect(refusal).toBeInstanceOf(RespError);
    // The reported staleness includes the suspension, which the monotonic clock does not count.
    expect((refusal as RespError).text).toMatch(
      /^CLUSTERDOWN .* for 3[56]\d{5} ms, .*\(acl-max-staleness-ms\)$/,
    );
    await until("the suspension is logged", () =>
      /"suspendedMs":3[56]\d{5},/.test(cluster.log(SUSPENDED_NODE)),
    );
    for (const node of others) resume(node);
    await until("the node serves", async () => (await client.call("GET", "before")) === "sleep");
    client.close();
  });
});
