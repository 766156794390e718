/** A node is stopped or removed while its clients' writes are in flight. No queued job may be lost. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, pause, until } from "./harness/cluster.ts";
import { ConnectionLost } from "./harness/resp-client.ts";
import { settled } from "./load/outcome.ts";

/**
 * How long the test delays the commit. This exceeds `partingMs` (the time that a stopping node gives its clients to disconnect), so
 * a node that did not wait for pending replies would exit before the commit.
 */
const SLOW_COMMIT_MS = 600;

let cluster: TestCluster;
beforeAll(async () => {
  // These timeouts exceed the time for which the test pauses the leader, so that no election starts and no write times out.
  const settings = { "election-timeout-ms": "2000", "proposal-timeout-ms": "8000" };
  cluster = await TestCluster.start({ settings });
  await cluster.newestLevel();
});
afterAll(async () => {
  await cluster.close();
});

/**
 * Sends the blocking `requests` to a follower, and stops that follower while the other nodes are paused and nothing can be
 * committed. Returns the replies.
 */
async function stopUnderWorkers(
  requests: readonly string[],
  workers: "stay" | "leave",
): Promise<unknown[]> {
  await cluster.caughtUp();
  const index = ((await cluster.leader()) + 1) % cluster.nodes.length;
  const others = cluster.nodes.filter((node) => node.index !== index);
  const idle = await cluster.client(index);
  const clients = await Promise.all(requests.map(() => cluster.client(index)));
  for (const node of others) process.kill(cluster.pid(node.index), "SIGSTOP");
  const replies = clients.map((client, at) =>
    client.call(...requests[at].split(" ")).catch((error: unknown) => error),
  );
  let end: Promise<number | null>;
  try {
    await until("all workers are blocked", async () => {
      return (await cluster.info(index, "clients")).get("blocked_clients") === `${clients.length}`;
    });
    if (workers === "leave") for (const client of clients) client.close();
    end = cluster.end(index, "SIGTERM");
    await until("the idle client is disconnected", () => Promise.resolve(!idle.isOpen));
    await pause(SLOW_COMMIT_MS);
  } finally {
    for (const node of others) process.kill(cluster.pid(node.index), "SIGCONT");
  }
  expect(await end).toBe(0);
  cluster.spawn(index);
  await cluster.ready(index);
  return Promise.all(replies);
}

it("blocked clients of a stopping node receive the elements that are popped for them during the shutdown (O10)", async () => {
  await cluster.call(0, "RPUSH", "jobs", "first", "last");
  await cluster.call(0, "XADD", "events", "1-0", "field", "value");
  await cluster.call(0, "XGROUP", "CREATE", "events", "group", "0");
  const requests = [
    "BLPOP jobs 0",
    "BRPOPLPUSH jobs taken 0",
    "XREADGROUP GROUP group reader BLOCK 0 NOACK STREAMS events >",
    "BLPOP empty 0",
  ];
  expect(await stopUnderWorkers(requests, "stay")).toEqual([
    ["jobs", "first"],
    "last",
    [["events", [["1-0", ["field", "value"]]]]],
    expect.any(ConnectionLost),
  ]);
});

it("a stopping node pushes back the elements that were popped for clients that have just disconnected (O10)", async () => {
  await cluster.call(0, "RPUSH", "list", "job");
  await cluster.call(0, "ZADD", "set", "1", "job");
  await stopUnderWorkers(["BLPOP list 0", "BZPOPMIN set 0"], "leave");
  expect(await cluster.call(0, "LPOP", "list")).toBe("job");
  expect(await cluster.call(0, "ZPOPMIN", "set")).toEqual(["job", "1"]);
});

it("a member that is being removed acknowledges all applied writes of its clients before it disconnects them (O08)", async () => {
  const leader = await cluster.leader();
  const going = cluster.nodes[(leader + 1) % cluster.nodes.length];
  const clients = await Promise.all(Array.from({ length: 8 }, () => cluster.client(going.index)));
  let acknowledged = 0;
  const counting = clients.map(async (client) => {
    while (typeof (await settled(client.call("INCR", "count"))) === "number") acknowledged++;
  });
  // Wait for some replies first. Otherwise a node that has just started could be removed before it has acknowledged any write.
  await expect.poll(() => acknowledged).toBeGreaterThan(clients.length);
  await cluster.call(leader, "FERRITE.MEMBER", "REMOVE", going.name);
  await Promise.all(counting);
  expect(await cluster.call(leader, "INCRBY", "count", "0")).toBe(acknowledged);
});
