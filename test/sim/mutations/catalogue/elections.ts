/** Defects in terms, votes and leader stability. */
import { inFaults, inScenario, type Mutation } from "../mutation.ts";

const FOLLOWER = "packages/raft/src/follower.ts";
const LEADER = "packages/raft/src/leader.ts";
const LOG = "packages/raft/src/log.ts";
const ROLES = "packages/raft/src/role-manager.ts";
const QUORUM = "packages/raft/src/quorum.ts";
const STATE = "packages/raft/src/state.ts";
const TICKER = "packages/node/src/cluster/replica/rounds/ticker.ts";
const VOTING = "packages/raft/src/voting.ts";

export const elections: readonly Mutation[] = [
  {
    id: "R05",
    bugs: ["R05"],
    title: "A follower that loses contact with its leader never learns of a leader again",
    source: "https://github.com/RedisLabs/redisraft/issues/21",
    patches: [{ file: FOLLOWER, find: "      state.leader = leader;\n", replace: "" }],
    hunts: [inFaults(10)],
  },
  {
    id: "R07",
    bugs: ["R07"],
    title: "Half of the voters count as a quorum, which causes split brain",
    source: "https://github.com/RedisLabs/redisraft/issues/28",
    patches: [
      {
        file: QUORUM,
        find: "return Math.floor(count / 2) + 1;",
        replace: "return Math.max(1, Math.floor(count / 2));",
      },
    ],
    hunts: [inFaults(10)],
  },
  {
    id: "R34-vote",
    bugs: ["R34"],
    title: "Without pre-vote, an isolated node raises the whole cluster's term",
    source: "https://blog.cloudflare.com/a-byzantine-failure-in-the-real-world/",
    patches: [
      {
        file: ROLES,
        find: "  campaign(kind: CampaignKind): void {\n",
        replace:
          '  campaign(kind: CampaignKind): void {\n    if (kind === "preVote") kind = "election";\n',
      },
    ],
    hunts: [inScenario("lone-follower")],
  },
  {
    id: "R34-stick",
    bugs: ["R34"],
    title: "Followers grant votes although their leader is alive",
    source: "https://blog.cloudflare.com/a-byzantine-failure-in-the-real-world/",
    patches: [
      { file: VOTING, find: "  if (request.transfer) {", replace: "  if (request.term > 0) {" },
    ],
    hunts: [inScenario("broken-link")],
  },
  {
    id: "R40",
    bugs: ["R40"],
    title: "The vote is not persisted, so kill -9 loses it",
    source: "https://github.com/nats-io/nats-server/issues/6888",
    patches: [
      {
        file: STATE,
        find: "this.#reportedHardState = { term: this.#term, vote: this.#vote, commit };\n    return this.#reportedHardState;",
        replace:
          "this.#reportedHardState = { term: this.#term, vote: this.#vote, commit };\n    return { ...this.#reportedHardState, vote: null };",
      },
    ],
    hunts: [inScenario("two-candidates")],
  },
  {
    id: "R40-term",
    bugs: ["R40"],
    title: "The term is not persisted until entries arrive",
    source: "https://github.com/nats-io/nats-server/issues/6888",
    patches: [
      {
        file: STATE,
        find: "    if (!this.mustWriteHardState() && !commitMoved) {",
        replace: "    if (!withEntries) {",
      },
      {
        file: STATE,
        find: "      this.#term !== this.#reportedHardState.term || this.#vote !== this.#reportedHardState.vote",
        replace: "      false",
      },
    ],
    hunts: [inScenario("two-candidates")],
  },
  {
    id: "R44",
    bugs: ["R44"],
    title: "A vote is sent before it is durable, so a power failure loses it",
    source: "https://github.com/nats-io/nats-server/issues/7567",
    patches: [
      {
        file: VOTING,
        find: "  state.outbox.sendAfterPersist(response);",
        replace: "  state.outbox.send(response);",
      },
    ],
    // This defect needs more seeds, because power must fail before either copy of the vote is on disk.
    hunts: [inScenario("two-candidates", 60)],
  },
  {
    id: "R44-twice",
    bugs: ["R44"],
    title: "A node votes for every candidate in a term",
    source: "Raft paper, 5.2",
    patches: [
      {
        file: VOTING,
        find: "const free = state.vote === null && ",
        replace: "const free = ",
      },
      {
        file: STATE,
        find: "      this.#vote === null || this.#vote === candidate,",
        replace: "      this.#term > 0 || this.#vote === candidate,",
      },
    ],
    hunts: [inScenario("two-candidates")],
  },
  {
    id: "R55",
    bugs: ["R55", "R34"],
    title: "A leader without contact to a quorum does not step down",
    source: "https://github.com/jgroups-extras/jgroups-raft/issues/79",
    patches: [
      { file: LEADER, find: "    if (!this.#hearsQuorum()) {", replace: "    if (false) {" },
    ],
    hunts: [inScenario("isolated-leader")],
  },
  {
    id: "C02",
    bugs: [],
    title: "Logs are compared by length instead of by their last term",
    source: "Raft paper, 5.4.1",
    patches: [
      {
        file: LOG,
        find: "    return isAtLeast({ index: lastIndex, term: lastTerm }, own);",
        replace: "    return lastTerm >= 0 && lastIndex >= own.index;",
      },
    ],
    hunts: [inScenario("long-old-log")],
  },
  {
    id: "C03",
    bugs: [],
    title: "A candidate counts votes that were given to it in an earlier term",
    source: "Raft paper, 5.1",
    patches: [
      {
        file: ROLES,
        find: "    if (message.term < this.#state.term) {\n      this.#outdated(message);",
        replace:
          '    if (message.term < this.#state.term && message.kind !== "voteResponse") {\n      this.#outdated(message);',
      },
    ],
    hunts: [inScenario("late-votes")],
  },
  {
    id: "C31",
    bugs: [],
    title: "An idle leader's heartbeat interval exceeds the election timeout",
    source: "Raft paper, 5.2: heartbeats come in time",
    patches: [
      {
        file: LEADER,
        find: "    return Math.max(1, Math.min(heartbeatTicks, peersTicks, preferredTicks));",
        replace: "    return Math.max(1, heartbeatTicks, Math.min(peersTicks, preferredTicks));",
      },
      {
        file: TICKER,
        find: "const IDLE_MS_MAX = 250;",
        replace: "const IDLE_MS_MAX = 100_000;",
      },
    ],
    hunts: [inScenario("idle-cluster")],
  },
];
