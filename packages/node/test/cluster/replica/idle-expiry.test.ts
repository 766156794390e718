import { expect, it } from "vitest";
import { EXPIRY_KEYS_PER_CYCLE } from "../../../src/cluster/replica/writes/expiry-cycle.ts";
import { TestCluster } from "./cluster.ts";

const CYCLES = 20;
const LIFE_MS = 5000;

it.each([1, 3])(
  "an idle cluster of %i nodes removes a large backlog of expired keys without slowing down to the idle scan interval",
  (size) => {
    // With ticks of 5 ms, a tick also fires before the next expiry scan is due, as a real timer does when it is slightly early.
    const cluster = new TestCluster(size, { tickMs: 5 });
    cluster.settle();
    const leader = cluster.leader();
    const count = 4 * CYCLES * EXPIRY_KEYS_PER_CYCLE;
    const script = `for n = 1, ${count} do redis.call('SET', 'k' .. n, 'v', 'PX', ${LIFE_MS}) end`;
    const written = leader.write(0, "EVAL", script, "0");
    cluster.runUntil("the keys", () => written.outcome !== null);
    expect(leader.replica.keyspace.size).toBe(count);
    // The first expiry scan may take 100 ms to start. While expired keys remain, later scans must follow every 10 or 20 ms, not
    // every 100 ms.
    cluster.run(LIFE_MS + 100 + CYCLES * 20);
    for (const { replica } of cluster.nodes) expect(replica.keyspace.size).toBe(0);
    for (const { replica } of cluster.nodes) replica.stop();
  },
);

it("expired keys do not pile up even if more keys expire between two scans than one log entry can remove", () => {
  const cluster = new TestCluster(1, { tickMs: 10 });
  cluster.settle();
  const leader = cluster.leader();
  const perCycle = 3 * EXPIRY_KEYS_PER_CYCLE;
  const script = `for n = 1, ${perCycle} do redis.call('SET', ARGV[1] .. n, 'v', 'PX', 15) end`;
  for (let cycle = 0; cycle < 3 * CYCLES; cycle++) {
    leader.write(0, "EVAL", script, "0", `${cycle}:`);
    cluster.run(10);
  }
  expect(leader.replica.keyspace.size).toBeGreaterThanOrEqual(perCycle);
  expect(leader.replica.keyspace.size).toBeLessThan(5 * perCycle);
  leader.replica.stop();
});
