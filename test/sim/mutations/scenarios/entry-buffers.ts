/** Scenarios in which a component still holds a pooled entry buffer after the log's cache has released it. */
import { bringsEntries } from "./message-of.ts";
import type { Scenario } from "./scenario.ts";

const VALUE_BYTES = 100 * 1024;
const ROUNDS = 6;
const WRITES_PER_ROUND = 3;

const slowHolders: Scenario = {
  name: "slow-holders",
  about:
    "large entries leave the leader's cache while its disk, and then a link, still needs their buffers",
  members: 3,
  limits: { logCacheBytesMax: 2 * VALUE_BYTES, electionTimeoutMs: 1000, leaseReads: false },
  play(stage) {
    const leader = stage.servingLeader();
    const [follower, distant] = stage.others(leader);
    const writeRounds = (): void => {
      for (let round = 0; round < ROUNDS; round++) {
        const node = round % 2 === 0 ? leader : follower;
        const writes = Array.from({ length: WRITES_PER_ROUND }, (_, key) =>
          stage.client.writeLarge(node, VALUE_BYTES + round, key),
        );
        stage.until("large writes", () => writes.every(({ endMs }) => endMs !== Infinity));
      }
    };
    leader.disk.slowness = 200;
    writeRounds();
    leader.disk.slowness = 1;
    stage.run(300);
    stage.network.rule((_from, to, payload) =>
      to === distant.member.id && bringsEntries(payload) ? "hold" : "pass",
    );
    writeRounds();
    stage.network.passAll();
    stage.network.release();
    stage.run(300);
    for (const { member } of stage.nodes) {
      if (stage.network.poolOf(member.id).releases > 0) continue;
      stage.violated("buffer reuse", `${member.name} has released no buffer`);
    }
  },
};

export const entryBufferScenarios: readonly Scenario[] = [slowHolders];
