/** A node that is partitioned from its peers disconnects its blocked and idle clients, and no data is lost. */
import { afterAll, beforeAll, expect, it } from "vitest";
import { TestCluster, until } from "../harness/cluster.ts";
import { ConnectionLost } from "../harness/resp-client.ts";

const WAITING = [
  ["BLPOP", "queue", "0"],
  ["XREAD", "BLOCK", "0", "STREAMS", "events", "$"],
  ["WAIT", "3", "0"],
];

let cluster: TestCluster;
beforeAll(async () => {
  const settings = { "acl-max-staleness-ms": "4000", "cut-off-client-timeout-ms": "1000" };
  cluster = await TestCluster.start({ settings });
});
afterAll(async () => {
  await cluster.close();
});

function signalOthers(signal: NodeJS.Signals): void {
  for (const node of [1, 2]) process.kill(cluster.pid(node), signal);
}

async function connectionHeader(): Promise<string | null> {
  const response = await fetch(`http://127.0.0.1:${cluster.nodes[0].httpPort}/livez`);
  await response.text();
  return response.headers.get("connection");
}

it("a partitioned node closes subscribed, blocked and idle clients, and disables HTTP keep-alive", async () => {
  const [subscriber, idle, ...workers] = await Promise.all(
    Array.from({ length: 2 + WAITING.length }, () => cluster.client(0)),
  );
  await subscriber.call("SUBSCRIBE", "news");
  const waits = Promise.allSettled(workers.map((worker, at) => worker.call(...WAITING[at])));
  await until("the workers wait", async () => {
    return (await cluster.info(0, "clients")).get("blocked_clients") === `${WAITING.length}`;
  });
  await cluster.call(0, "SET", "behind", "them");
  expect(await connectionHeader()).toBe("keep-alive");

  signalOthers("SIGSTOP");
  try {
    const lost = { status: "rejected", reason: expect.any(ConnectionLost) };
    expect(await waits).toEqual(WAITING.map(() => lost));
    await until(
      "the subscriber and the idle client are closed",
      () => !subscriber.isOpen && !idle.isOpen,
    );
    expect(await connectionHeader()).toBe("close");
  } finally {
    signalOthers("SIGCONT");
  }

  await Promise.all([0, 1, 2].map((node) => cluster.ready(node)));
  expect(await cluster.call(1, "RPUSH", "queue", "job")).toBe(1);
  expect(await cluster.call(2, "BLPOP", "queue", "20")).toEqual(["queue", "job"]);
});
