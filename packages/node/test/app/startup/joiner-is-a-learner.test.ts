/** O07: tests what a joining node may do before a Raft configuration includes that node. */
import { RaftCore, type Message, type RaftOptions } from "@ferrite/raft";
import { describe, expect, it } from "vitest";
import type { Genesis } from "../../../src/engine/membership/member.ts";
import { initialConfiguration } from "../../../src/cluster/replica/options.ts";

const FOUNDERS = ["a", "b", "c"];
const GENESIS: Genesis = {
  clusterId: "55a6af33-1e33-4510-8198-964bc1232fa4",
  members: FOUNDERS.map((id) => ({ id, name: id, peerAddress: "", clientAddress: "" })),
};

function coreOf(id: string): RaftCore {
  const configuration = initialConfiguration(GENESIS);
  const options: RaftOptions = {
    id,
    seed: 1,
    electionTimeoutTicks: 10,
    heartbeatIntervalTicks: 2,
    inflightMessagesMax: 8,
    inflightBytesMax: 1 << 20,
    appendBytesMax: 1 << 20,
    uncommittedBytesMax: 1 << 20,
    snapshotChunkBytes: 1 << 20,
    restored: {
      hardState: { term: 0, vote: null, commit: 0 },
      snapshot: { index: 0, term: 0, configuration, sizeBytes: 0 },
      entries: [],
    },
  };
  return new RaftCore(options);
}

/** Processes all pending output (Ready) of the Raft core as if the disk synced instantly, and returns the messages for other nodes. */
function sent(core: RaftCore): Message[] {
  const messages: Message[] = [];
  while (core.hasReady()) {
    const ready = core.ready();
    const { id } = core.status();
    const last = ready.entries.at(-1);
    if (last !== undefined) core.persisted(last);
    for (const message of [...ready.messages, ...ready.messagesAfterPersist]) {
      if (message.to === id) core.step(message);
      else messages.push(message);
    }
  }
  return messages;
}

/** Ticks the core and returns the messages that it sent. */
function afterTicks(core: RaftCore, ticks: number): Message[] {
  const messages: Message[] = [];
  for (let tick = 0; tick < ticks; tick++) {
    core.tick();
    messages.push(...sent(core));
  }
  return messages;
}

describe("O07: a joining node whose ID is not among the cluster's founding members", () => {
  it("is a learner and never starts an election, even if no leader contacts it", () => {
    const joiner = coreOf("d");
    expect(afterTicks(joiner, 1000)).toEqual([]);
    expect([joiner.role(), joiner.term()]).toEqual(["learner", 0]);
  });

  it("is also a learner if it replaces the founding member c under a new node ID", () => {
    const renewed = coreOf("c2");
    expect(afterTicks(renewed, 1000)).toEqual([]);
    expect(renewed.role()).toBe("learner");
  });

  it("cannot help to elect a leader, because a candidate counts only the votes of known voters", () => {
    const founder = coreOf("a");
    const joiner = coreOf("d");
    // The founding member starts its campaign with a pre-vote.
    const asked = afterTicks(founder, 25).find(({ kind }) => kind === "preVoteRequest");
    expect(asked).toBeDefined();
    const answers: Message[] = [];
    joiner.step({ ...asked, to: "d" } as Message);
    for (const answer of sent(joiner)) answers.push(answer);
    expect(answers).toMatchObject([{ kind: "preVoteResponse", granted: true, from: "d" }]);
    for (const answer of answers) founder.step(answer);
    expect(founder.role()).toBe("preCandidate");
    const { term } = asked as { term: number };
    founder.step({ kind: "preVoteResponse", from: "b", to: "a", term, granted: true });
    expect(founder.role()).toBe("candidate");
    const request = sent(founder).find(({ kind }) => kind === "voteRequest");
    joiner.step({ ...request, to: "d" } as Message);
    for (const answer of sent(joiner)) founder.step(answer);
    expect(founder.role()).toBe("candidate");
    founder.step({ kind: "voteResponse", from: "b", to: "a", term, granted: true });
    expect(founder.role()).toBe("leader");
  });
});
