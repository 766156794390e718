/** The notifications that a node sends to systemd (sd_notify). */
import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { run } from "../../src/program.ts";
import { FakeWorld } from "../fixtures/fake-world.ts";

const WATCHDOG_MS = 60_000;
let world: FakeWorld;

beforeEach(() => {
  vi.useFakeTimers({ toFake: ["setInterval", "clearInterval", "performance"] });
  world = new FakeWorld();
  world.environment = { NOTIFY_SOCKET: "/run/systemd/notify" };
});
afterEach(() => {
  vi.useRealTimers();
});

function start(): Promise<number> {
  return run(["start", "--loglevel", "error"], world);
}

/** Lets pending asynchronous work run. */
async function settle(): Promise<void> {
  for (let turn = 0; turn < 20; turn++) await new Promise((resolve) => setImmediate(resolve));
}

it("a node notifies systemd of its startup progress, readiness, status changes and shutdown", async () => {
  world.startSteps = ["reading the log", "reading the log: 1 %"];
  const code = start();
  const node = await world.node;
  await settle();
  node.notReady = "CLUSTERDOWN no leader is known";
  vi.advanceTimersByTime(10_000);
  await settle();
  world.fakeProcess.emit("SIGTERM");
  expect(await code).toBe(0);
  expect(world.notices).toEqual([
    ["STATUS=reading the log", "EXTEND_TIMEOUT_USEC=120000000"],
    ["READY=1", "STATUS=serving clients, leader"],
    ["STATUS=not ready: CLUSTERDOWN no leader is known"],
    ["STOPPING=1", "STATUS=stopping"],
  ]);
  expect(vi.getTimerCount()).toBe(0);
});

it("a starting node delays READY until it can serve clients", async () => {
  world.startSteps = [null];
  world.notReady = "LOADING the entries committed before the start are not all applied yet";
  const code = start();
  const node = await world.node;
  await settle();
  vi.advanceTimersByTime(4_000);
  await settle();
  const waiting = ["STATUS=waiting to serve clients", "EXTEND_TIMEOUT_USEC=120000000"];
  expect(world.notices).toEqual([waiting]);
  node.notReady = null;
  vi.advanceTimersByTime(50);
  await settle();
  expect(world.notices).toEqual([waiting, ["READY=1", "STATUS=serving clients, leader"]]);
  world.fakeProcess.emit("SIGTERM");
  await code;
});

it("a node reports READY after 10 s even if it cannot serve clients, because the start of the other nodes may be waiting for READY", async () => {
  world.notReady = "CLUSTERDOWN no leader is known";
  const code = start();
  await world.node;
  await settle();
  vi.advanceTimersByTime(9_999);
  await settle();
  expect(world.notices.flat()).not.toContain("READY=1");
  vi.advanceTimersByTime(1);
  await settle();
  expect(world.notices.flat()).toContain("READY=1");
  world.fakeProcess.emit("SIGTERM");
  await code;
  expect(vi.getTimerCount()).toBe(0);
});

it("a node pings the systemd watchdog twice per watchdog interval, but not while its liveness check fails", async () => {
  Object.assign(world.environment, { WATCHDOG_USEC: `${WATCHDOG_MS * 1000}` });
  world.environment["WATCHDOG_PID"] = `${world.fakeProcess.pid}`;
  const code = start();
  const node = await world.node;
  await settle();
  world.notices.length = 0;
  for (let half = 0; half < 4; half++) {
    if (half === 2) node.livenessProblem = "the log worker has not responded for 10000 ms";
    vi.advanceTimersByTime(WATCHDOG_MS / 2);
    await settle();
  }
  expect(world.notices).toEqual([["WATCHDOG=1"], ["WATCHDOG=1"]]);
  world.fakeProcess.emit("SIGTERM");
  await code;
});

it.each<[string, Record<string, string>]>([
  ["NOTIFY_SOCKET is not set", { WATCHDOG_USEC: "1000000" }],
  [
    "WATCHDOG_PID names another process",
    { NOTIFY_SOCKET: "@x", WATCHDOG_USEC: "1000000", WATCHDOG_PID: "1" },
  ],
])("a node does not ping the systemd watchdog when %s", async (_name, environment) => {
  world.environment = environment;
  const code = start();
  await world.node;
  await settle();
  vi.advanceTimersByTime(4_000);
  await settle();
  expect(world.notices.flat()).not.toContain("WATCHDOG=1");
  expect(world.notices.length).toBe(environment["NOTIFY_SOCKET"] === undefined ? 0 : 1);
  world.fakeProcess.emit("SIGTERM");
  await code;
});

/** Returns the notifications of two watchdog intervals, except status texts. */
async function noticesOfTwoIntervals(): Promise<string[]> {
  world.notices.length = 0;
  for (let half = 0; half < 4; half++) {
    vi.advanceTimersByTime(WATCHDOG_MS / 2);
    await settle();
  }
  return world.notices.flat().filter((notice) => !notice.startsWith("STATUS="));
}

const FOUR_PINGS = Array.from({ length: 4 }, () => "WATCHDOG=1");

it("a node that has reported READY pings the watchdog while its start waits for peers, an invitation or safe mode", async () => {
  world.environment["WATCHDOG_USEC"] = `${WATCHDOG_MS * 1000}`;
  const peers = Promise.withResolvers<void>();
  world.startSteps = [null];
  world.startWork = peers.promise;
  const code = start();
  await vi.waitUntil(() => world.notices.length > 0, { timeout: 20_000, interval: 1 });
  vi.advanceTimersByTime(10_000);
  await settle();
  expect(world.notices.flat()).toContain("READY=1");
  expect(await noticesOfTwoIntervals()).toEqual(FOUR_PINGS);
  peers.resolve();
  await world.node;
  await settle();
  expect(await noticesOfTwoIntervals()).toEqual(FOUR_PINGS);
  world.fakeProcess.emit("SIGTERM");
  await code;
  expect(vi.getTimerCount()).toBe(0);
});

it.each(["PROMOTED", "OLDER_COPY"])(
  "a node keeps pinging the watchdog while it restarts within its process (%s)",
  async (errorCode) => {
    world.environment["WATCHDOG_USEC"] = `${WATCHDOG_MS * 1000}`;
    const code = start();
    const node = await world.node;
    await settle();
    world.startSteps = ["reading the log"];
    world.startWork = new Promise(() => undefined);
    node.livenessProblem = "the log worker has not responded for 10000 ms";
    node.end(Object.assign(new Error("must restart"), { code: errorCode }));
    await settle();
    expect(world.notices.at(-1)).toEqual(["STATUS=reading the log"]);
    expect(await noticesOfTwoIntervals()).toEqual(FOUR_PINGS);
    world.fakeProcess.emit("SIGTERM");
    await code;
    expect(vi.getTimerCount()).toBe(0);
  },
);
