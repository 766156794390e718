/** A node is stopped or removed while its clients' writes are in flight. No queued job may be lost. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, pause, until } from "./harness/cluster.ts";
import { ConnectionLost } from "./harness/resp-client.ts";
import { settled } from "./load/outcome.ts";

/** How long the commit is delayed. A shutdown that did not wait for replies would finish sooner (see `partingMs`). */
const SLOW_COMMIT_MS = 600;

let cluster: TestCluster;
beforeAll(async () => {
  // The timeouts are longer than the time for which the test pauses the leader.
  const settings = { "election-timeout-ms": "2000", "proposal-timeout-ms": "8000" };
  cluster = await TestCluster.start({ settings });
  await cluster.newestLevel();
});
afterAll(async () => {
  await cluster.close();
});

/** Stops a follower while its workers' requests cannot be committed, and returns their replies. */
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

it("a member that is removed first acknowledges every write of its clients that was applied (O08)", async () => {
  const leader = await cluster.leader();
  const going = cluster.nodes[(leader + 1) % cluster.nodes.length];
  const clients = await Promise.all(Array.from({ length: 8 }, () => cluster.client(going.index)));
  let acknowledged = 0;
  const counting = clients.map(async (client) => {
    while (typeof (await settled(client.call("INCR", "count"))) === "number") acknowledged++;
  });
  // A node that has just started can be removed before it has replied to its first write.
  await expect.poll(() => acknowledged).toBeGreaterThan(clients.length);
  await cluster.call(leader, "FERRITE.MEMBER", "REMOVE", going.name);
  await Promise.all(counting);
  expect(await cluster.call(leader, "INCRBY", "count", "0")).toBe(acknowledged);
});
