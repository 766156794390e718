/** Processes and machines that stand still for a while and then go on as if nothing had happened (R29, R50). */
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
/** More than the queue holds. */
const FLOOD_WRITES = 3000;
/** One alone would be slowed down; so many fill it with what each may always have on its way. */
const FLOOD_CLIENTS = 30;

/** The node whose machine can sleep. */
const SLEEPER = 2;
const HOUR_SECONDS = 3600;
const STALENESS_MS = 100_000;
/** Far below that, and above what libfaketime takes to notice. */
const NOTICE_MS = 60_000;
/** What is honoured after the clock was set has to be confirmed by then. */
const RENEWAL_MS_MAX = 1000;
/** How often the clock is set where the machine has so much to do that the others do not confirm it by then. */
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
    launcherOf: (node) => (node === SLEEPER ? (machine?.launcher ?? []) : []),
    environmentOf: (name) => (name === `node${SLEEPER + 1}` ? (machine?.environment ?? {}) : {}),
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

it("a node says that it has stood still, and that it was not at work", async () => {
  pauseNode(0);
  await pause(2000);
  resume(0);
  const said = /"lateMs":\d{3,},.*stalled because the operating system did not run the process/;
  await expect.poll(() => cluster.log(0)).toMatch(said);
  await cluster.caughtUp();
});

it("a leader that stood still answers no linearizable read from the past, and its clients' writes count once (R29)", async () => {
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

it("writes beyond proposal-queue-bytes are refused while the others stand still; what was taken is applied once they go on", async () => {
  const leader = await cluster.leader();
  const others = NODES.filter((node) => node !== leader);
  const clients = await Promise.all(
    Array.from({ length: FLOOD_CLIENTS }, () => cluster.client(leader)),
  );
  const [client] = clients;
  for (const node of others) pauseNode(node);
  const commands = Array.from({ length: FLOOD_WRITES }, (_, at) => ["SET", `flood:${at}`, VALUE]);
  const answers = commands
    .flatMap((words, at) => clients[at % FLOOD_CLIENTS].pipeline([words]))
    .map(settled);
  // The refusals stand behind the writes that wait, so that none of them is seen yet: the leader's counts tell.
  await until("writes were refused", async () => {
    const statistics = await cluster.info(leader, "commandstats");
    return Number(/rejected_calls=(\d+)/.exec(statistics.get("cmdstat_set") ?? "")?.[1] ?? 0) > 0;
  });
  for (const node of others) resume(node);
  const outcomes = (await Promise.all(answers)).map(outcomeOf);
  const taken = outcomes.filter((outcome) => outcome === "acknowledged").length;
  report(
    `of ${FLOOD_WRITES} writes ${taken} waited for the others, ${FLOOD_WRITES - taken} were refused`,
  );
  expect(outcomes).not.toContain("unknown");
  expect(taken).toBeGreaterThan(0);
  expect(taken).toBeLessThan(FLOOD_WRITES);
  await until("a write is taken", async () => (await client.call("SET", "after", "1")) === "OK");
  for (const node of NODES) {
    const reader = await cluster.client(node);
    await reader.call("FERRITE.CONSISTENCY", "linearizable");
    const found = await Promise.all(reader.pipeline(commands.map(([, key]) => ["EXISTS", key])));
    expect(found).toEqual(outcomes.map((outcome) => (outcome === "acknowledged" ? 1 : 0)));
    reader.close();
  }
  for (const each of clients) each.close();
});

describe.skipIf(machine === null)("a machine", () => {
  /** Sets it, and goes on asking until the node has been told again who may do what. False: it has refused somebody. */
  async function isServedAllTheTime(client: RespClient): Promise<boolean> {
    const logged = cluster.log(SLEEPER).length;
    machine!.setWallClock(HOUR_SECONDS);
    let isServed = true;
    const look = async (): Promise<void> => {
      const reply = await client.call("ECHO", "still here");
      if (reply instanceof RespError) expect(reply.text).toMatch(/^CLUSTERDOWN /);
      else expect(reply).toBe("still here");
      isServed &&= !(reply instanceof RespError);
    };
    await until("the clock has jumped", async () => {
      await look();
      return cluster.log(SLEEPER).slice(logged).includes("the wall clock jumped");
    });
    const endMs = Date.now() + RENEWAL_MS_MAX + 200;
    while (Date.now() < endMs) {
      await look();
      await pause(5);
    }
    return isServed;
  }
  it("whose wall clock is set goes on serving: its clients notice nothing", async () => {
    const client = await cluster.client(SLEEPER);
    for (let attempt = 1; !(await isServedAllTheTime(client)); attempt++) {
      expect(attempt, "clocks that were set, each with refusals").toBeLessThan(ATTEMPTS_MAX);
    }
    client.close();
  });

  it("that was suspended honours nobody by the users of before, until it has asked for them anew", async () => {
    const client = await cluster.client(SLEEPER);
    expect(await client.call("SET", "before", "sleep")).toBe("OK");
    const others = NODES.filter((node) => node !== SLEEPER);
    // Nobody is there who could tell it what has changed while it slept.
    for (const node of others) pauseNode(node);
    machine!.suspend(HOUR_SECONDS);
    await until(
      "nobody is honoured",
      async () => (await client.call("GET", "before")) instanceof RespError,
      NOTICE_MS,
    );
    const refusal = await client.call("GET", "before");
    expect(refusal).toBeInstanceOf(RespError);
    // As much older as the sleep has taken, not only as old as the monotonic clock makes it.
    expect((refusal as RespError).text).toMatch(
      /^CLUSTERDOWN .* for 3[56]\d{5} ms, .*\(acl-max-staleness-ms\)$/,
    );
    await until("it is in the log", () => /"suspendedMs":3[56]\d{5},/.test(cluster.log(SLEEPER)));
    for (const node of others) resume(node);
    await until("the node serves", async () => (await client.call("GET", "before")) === "sleep");
    client.close();
  });
});
