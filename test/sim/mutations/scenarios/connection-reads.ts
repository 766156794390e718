/** Each scenario sends a read that must be linearizable over RESP, to a node that lacks an acknowledged write. */
import type { SimNode } from "../../world/sim-node.ts";
import { messageOf } from "./message-of.ts";
import { electUnsureLeader } from "./reads.ts";
import type { Scenario } from "./scenario.ts";
import { STAGE_KEY, type StageConnection } from "./stage-client.ts";
import type { Stage } from "./stage.ts";

const SESSION = ["FERRITE.CONSISTENCY", "session"];
const GET = ["GET", STAGE_KEY];
const SET = ["SET", "other", "value"];

function scenario(
  name: string,
  about: string,
  play: (stage: Stage, leader: SimNode, follower: SimNode) => void,
): Scenario {
  return {
    name,
    about,
    members: 3,
    hasServers: true,
    limits: { timeoutMs: 1000 },
    play(stage) {
      const leader = stage.servingLeader();
      stage.write(leader);
      stage.run(100);
      play(stage, leader, stage.others(leader)[0]);
    },
  };
}

/** Waits for the replies and checks the kind of the last one. Another kind means that the scenario missed its case. */
function expectLast(stage: Stage, connection: StageConnection, kind: string): void {
  stage.until("a reply", () => connection.isAnswered());
  const last = connection.replies.at(-1)!;
  if (last.kind === kind) return;
  // Check the history first, because a stale read is more informative than an unexpected reply.
  stage.end();
  stage.violated("replies", `expected ${kind}, but got ${JSON.stringify(last)}`);
}

function openSession(stage: Stage, node: SimNode): StageConnection {
  const connection = stage.client.connect(node, stage.prng);
  connection.send(SESSION);
  expectLast(stage, connection, "text");
  return connection;
}

export const connectionReadScenarios: readonly Scenario[] = [
  scenario(
    "session-behind",
    "a session starts at a partitioned follower, and repeats its first read when that fails",
    (stage, leader, follower) => {
      stage.isolate(follower);
      stage.write(leader);
      const connection = openSession(stage, follower);
      for (let attempt = 0; attempt < 2; attempt++) {
        connection.send(GET);
        expectLast(stage, connection, "error");
      }
      stage.heal();
      connection.send(GET);
      expectLast(stage, connection, "bulk");
    },
  ),
  scenario(
    "session-at-new-leader",
    "an established session reads at a new leader that has not committed an entry yet",
    (stage, leader) => {
      const sessions = new Map(
        stage.others(leader).map((node) => [node, openSession(stage, node)]),
      );
      for (const connection of sessions.values()) {
        connection.send(GET);
        expectLast(stage, connection, "bulk");
      }
      const connection = sessions.get(electUnsureLeader(stage, leader))!;
      connection.send(GET);
      stage.run(50);
      stage.network.passAll();
      expectLast(stage, connection, "bulk");
    },
  ),
  scenario(
    "read-behind-old-write",
    "a read arrives behind an unanswered write, after a later write was acknowledged elsewhere",
    (stage, leader, follower) => {
      stage.network.rule((_from, to, payload) =>
        to === follower.member.id && messageOf(payload)?.kind === "append" ? "hold" : "pass",
      );
      const connection = stage.client.connect(follower, stage.prng);
      connection.send(SET);
      stage.run(20);
      stage.write(leader);
      connection.send(GET);
      stage.run(5);
      stage.network.passAll();
      stage.network.release();
      expectLast(stage, connection, "bulk");
    },
  ),
  scenario(
    "read-behind-failed-write",
    "a partitioned follower gets a write and a read in one pipeline, and the write times out",
    (stage, leader, follower) => {
      stage.isolate(follower);
      stage.write(leader);
      const connection = stage.client.connect(follower, stage.prng);
      connection.send(SET, GET);
      expectLast(stage, connection, "error");
    },
  ),
];
