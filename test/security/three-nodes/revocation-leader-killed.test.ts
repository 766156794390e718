/** The leader is killed during a revocation. A revocation that was acknowledged must still hold (S09, R12, F100). */
import { afterAll, beforeAll, expect, it } from "vitest";
import { scaled } from "../../depth.ts";
import { TestCluster, pause, report } from "../../e2e/harness/cluster.ts";
import { RespError, type RespClient } from "../../e2e/harness/resp-client.ts";
import { REVOCATIONS, Revocations, type Revocation } from "./support/revocations.ts";

/** The number of leader kills. Set FERRITE_LEADER_KILLS=20 for the full run. */
const KILLS = Number(process.env["FERRITE_LEADER_KILLS"] ?? scaled(5));
const NODES = [0, 1, 2];
/**
 * The delays between the revocation request and the kill. They span roughly the duration of a revocation, so that the kill hits
 * different stages of it.
 */
const MOMENTS_MS = [0, 1, 2, 4, 8, 16];
const RETRY_MS = 5;
const TIMEOUT_MS = 600_000;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ settings: { "password-hash-iterations": "1000" } });
});
afterAll(async () => {
  await cluster?.close();
});

/** Kills the leader during a revocation, and retries until it is acknowledged. Returns the number of retries. */
async function revokeWhileKilled(
  revocations: Revocations,
  revocation: Revocation,
  { asked, leader, momentMs }: { asked: number; leader: number; momentMs: number },
): Promise<number> {
  const administrator = await cluster.client(asked);
  const acknowledgement = administrator.call(...revocation.words).then(
    (reply) => {
      if (reply instanceof RespError) return false;
      revocations.revoked(revocation);
      return true;
    },
    () => false,
  );
  await pause(momentMs);
  await cluster.end(leader, "SIGKILL");
  const isAcknowledged = await acknowledgement;
  administrator.close();
  if (isAcknowledged) return 0;
  const others = NODES.filter((node) => node !== leader);
  for (let attempts = 1; ; attempts++) {
    const reply = await cluster.call(others[attempts % 2], ...revocation.words);
    if (!(reply instanceof RespError)) {
      revocations.revoked(revocation);
      return attempts;
    }
    expect(reply.text).toMatch(/^(CLUSTERDOWN|UNKNOWNOUTCOME|TRYAGAIN) /);
    await pause(RETRY_MS);
  }
}

it(
  "an acknowledged revocation survives a concurrent kill of the leader, also on the killed node after its restart (S09, R12, F100)",
  async () => {
    const revocations = new Revocations(cluster);
    let unanswered = 0;
    for (let round = 0; round < KILLS; round++) {
      const leader = await cluster.leader();
      // Sends the revocation to the leader and to each follower in turn.
      const asked = (leader + round) % 3;
      const administrator: RespClient = await cluster.client((leader + 1) % 3);
      await revocations.grant(administrator);
      const attempts = await revokeWhileKilled(
        revocations,
        REVOCATIONS[round % REVOCATIONS.length],
        { asked, leader, momentMs: MOMENTS_MS[round % MOMENTS_MS.length] },
      );
      if (attempts > 0) unanswered++;
      await revocations.refusedOn(NODES.filter((node) => node !== leader));
      cluster.spawn(leader);
      await cluster.ready(leader);
      await revocations.refusedOn(NODES);
      await revocations.checkState(administrator);
      administrator.close();
      expect(revocations.ledger.violations, `in round ${round + 1}`).toEqual([]);
    }
    await revocations.end();
    report(
      `${KILLS} revocations with the leader killed meanwhile, ${unanswered} asked again: ${revocations.summary()}`,
    );
    for (const node of NODES) {
      const administrator = await cluster.client(node);
      expect(await revocations.forbiddenWrites(administrator)).toEqual([]);
      administrator.close();
    }
  },
  TIMEOUT_MS,
);
