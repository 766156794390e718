/**
 * Once a revocation is acknowledged on one node, it holds on all nodes, whatever the user is sending to them at that time (S03,
 * S09, F42, F44, F96, F97).
 */
import { afterAll, beforeAll, expect, it } from "vitest";
import { scaled } from "../../depth.ts";
import { TestCluster, report } from "../../e2e/harness/cluster.ts";
import type { RespClient } from "../../e2e/harness/resp-client.ts";
import { REVOCATIONS, Revocations } from "./support/revocations.ts";

/** The number of revocations. Set FERRITE_REVOCATIONS=1000 for the full run. */
const COUNT = Number(process.env["FERRITE_REVOCATIONS"] ?? scaled(100));
const NODES = [0, 1, 2];
const TIMEOUT_MS = 600_000;

let cluster: TestCluster;
let administrators: RespClient[];
beforeAll(async () => {
  cluster = await TestCluster.start({ settings: { "password-hash-iterations": "1000" } });
  administrators = await Promise.all(NODES.map((node) => cluster.client(node)));
});
afterAll(async () => {
  for (const administrator of administrators ?? []) administrator.close();
  await cluster?.close();
});

it(
  "once a revocation is acknowledged, no request of that user succeeds on any node, even if another node created the user (S03, S09, F42, F44, F96, F97)",
  async () => {
    const revocations = new Revocations(cluster);
    const startedAtMs = performance.now();
    let totalReplyMs = 0;
    let longestReplyMs = 0;
    for (let round = 0; round < COUNT; round++) {
      await revocations.grant(administrators[round % 3]);
      const askedAtMs = performance.now();
      await revocations.revoke(
        administrators[(round + 1) % 3],
        REVOCATIONS[round % REVOCATIONS.length],
      );
      const tookMs = performance.now() - askedAtMs;
      totalReplyMs += tookMs;
      longestReplyMs = Math.max(longestReplyMs, tookMs);
      await revocations.refusedOn(NODES);
      await revocations.checkState(administrators[(round + 2) % 3]);
      expect(revocations.ledger.violations, `in round ${round + 1}`).toEqual([]);
    }
    await revocations.end();
    report(
      `${COUNT} revocations in ${Math.round((performance.now() - startedAtMs) / 1000)} s, each answered after ` +
        `${(totalReplyMs / COUNT).toFixed(1)} ms, at most ${longestReplyMs.toFixed(0)} ms: ${revocations.summary()}`,
    );
    expect(revocations.ledger.forbidden.size).toBeGreaterThanOrEqual(COUNT / 2);
    for (const administrator of administrators) {
      expect(await revocations.forbiddenWrites(administrator)).toEqual([]);
    }
  },
  TIMEOUT_MS,
);

it("self-check: if the test only pretends to revoke a user, the checks report that user's successful reads and writes", async () => {
  const revocations = new Revocations(cluster);
  await revocations.grant(administrators[0]);
  revocations.revoked(REVOCATIONS[0]);
  await revocations.workOn(NODES);
  await revocations.checkState(administrators[1]);
  await revocations.end();
  const { violations, forbidden } = revocations.ledger;
  expect(violations.some((each) => each.includes("a read of node"))).toBe(true);
  expect(violations.some((each) => each.includes(" is there and was sent "))).toBe(true);
  expect((await revocations.forbiddenWrites(administrators[2])).length).toBeGreaterThan(0);
  expect(forbidden.size).toBeGreaterThan(0);
  await administrators[0].call(...REVOCATIONS[0].words);
});
