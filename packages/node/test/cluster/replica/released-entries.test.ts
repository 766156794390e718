import { expect, it } from "vitest";
import { LEVEL_0_4 } from "../../../src/engine/feature-level.ts";
import { TestCluster } from "./cluster.ts";
import { waitAt } from "./waiting-client.ts";

it("a stream entry that XNACK releases is delivered at once to exactly one consumer that is blocked in XREADGROUP CLAIM on another node", () => {
  const cluster = new TestCluster(3, { timeoutMs: 2000 });
  cluster.settleAtLevel(LEVEL_0_4);
  const write = (line: string): void => {
    const written = cluster.leader().write(0, ...line.split(" "));
    cluster.runUntil(line, () => written.outcome !== null);
    cluster.run(50);
  };
  write("XGROUP CREATE s g 0 MKSTREAM");
  for (const id of [1, 2, 3]) write(`XADD s ${id}-0 n 1`);
  write("XREADGROUP GROUP g first STREAMS s >");
  const waiters = cluster.followers().map((node, at) => {
    const words = `XREADGROUP GROUP g c${at} CLAIM 3600000 BLOCK 0 STREAMS s >`.split(" ");
    const waiter = waitAt(cluster, node, words);
    cluster.run(50);
    return waiter;
  });
  const ids = () => waiters.map(({ answer }) => (answer === null ? null : answer.match(/\d-0/g)));

  write("XDEL s 2-0");
  write("XNACK s g FAIL IDS 1 2-0");
  expect(ids()).toEqual([null, null]);
  write("XNACK s g FAIL IDS 1 3-0");
  expect(ids()).toEqual([["3-0"], null]);
  write("XNACK s g FAIL IDS 1 1-0");
  expect(ids()).toEqual([["3-0"], ["1-0"]]);
  expect(cluster.failures).toEqual([]);
});
