/** Defects in log replication and the commit rule. */
import { inFaults, inScenario, type Mutation } from "../mutation.ts";

const ACCEPTOR = "packages/raft/src/log-acceptor.ts";
const COMMIT_RULE = "packages/raft/src/commit-rule.ts";
const DURABILITY = "packages/raft/src/durability.ts";
const LEADER = "packages/raft/src/leader.ts";
const ROLES = "packages/raft/src/role-manager.ts";
const OUTBOX = "packages/raft/src/outbox.ts";
const REPLICATOR = "packages/raft/src/replicator.ts";
const STATE = "packages/raft/src/state.ts";
const TRANSFER = "packages/raft/src/leadership-transfer.ts";

export const replication: readonly Mutation[] = [
  {
    id: "R08",
    bugs: ["R08"],
    title: "After a restart, committed entries count as applied without being replayed",
    source: "https://github.com/RedisLabs/redisraft/issues/30",
    patches: [
      {
        file: STATE,
        find: "    this.#deliveredIndex = snapshot.index;\n    this.#appliedIndex = snapshot.index;",
        replace:
          "    this.#deliveredIndex = this.#commitIndex;\n    this.#appliedIndex = this.#commitIndex;",
      },
    ],
    hunts: [inFaults(10)],
  },
  {
    id: "R13",
    bugs: ["R13"],
    title: "An append is accepted without checking the term of the previous entry",
    source: "https://github.com/RedisLabs/redisraft/issues/53",
    patches: [
      {
        file: ACCEPTOR,
        find: "  if (!state.log.matches(request.previousIndex, request.previousTerm)) {",
        replace: "  if (state.log.termAt(request.previousIndex) === null) {",
      },
    ],
    hunts: [inScenario("long-tail")],
  },
  {
    id: "R13-keep",
    bugs: ["R13"],
    title: "An entry that conflicts with the leader's is kept",
    source: "Raft paper, figure 2, AppendEntries 3",
    patches: [
      {
        file: ACCEPTOR,
        find: "      if (state.log.matches(entry.index, entry.term)) {",
        replace: "      if (state.log.termAt(entry.index) !== null) {",
      },
    ],
    hunts: [inFaults(40)],
  },
  {
    id: "R41",
    bugs: ["R41", "R43"],
    title: "Appends are acknowledged before they are on disk",
    source: "https://github.com/nats-io/nats-server/issues/7545",
    patches: [
      {
        file: OUTBOX,
        find: "    const earlier = this.#acknowledgement();\n",
        replace:
          "    if (response.matchIndex >= 0) return this.send(response);\n    const earlier = this.#acknowledgement();\n",
      },
    ],
    hunts: [inFaults(40)],
  },
  {
    id: "R23",
    bugs: ["R23"],
    title: "A leader counts its own log before it is on disk",
    source: "https://github.com/etcd-io/etcd/issues/14370",
    patches: [
      {
        file: REPLICATOR,
        find: "      return this.#state.durability.durableIndex;",
        replace: "      return this.#state.log.lastIndex;",
      },
      {
        file: LEADER,
        find: "    this.replicator.logGrew();\n",
        replace: "    this.replicator.logGrew();\n    this.#advanceCommit();\n",
      },
    ],
    hunts: [inScenario("alone-without-power")],
  },
  {
    id: "R52",
    bugs: ["R52"],
    title: "A delayed append truncates entries that match it",
    source: "https://github.com/canonical/dqlite/issues/258",
    patches: [
      {
        file: ACCEPTOR,
        find: "      if (state.log.matches(entry.index, entry.term)) {\n        continue;\n      }\n",
        replace: "",
      },
    ],
    hunts: [inFaults(60)],
  },
  {
    id: "R51",
    bugs: ["R51"],
    title: "A leadership transfer that cannot succeed never times out, so writes block forever",
    source: "https://github.com/hashicorp/raft/pull/581",
    patches: [
      {
        file: TRANSFER,
        find: "    if (this.#elapsedTicks >= this.#state.options.electionTimeoutTicks) {",
        replace: "    if (this.#elapsedTicks < 0) {",
      },
      {
        file: TRANSFER,
        find: "      this.sendTimeoutNow(peer);\n    }\n  }\n\n  sendTimeoutNow",
        replace: "      this.#elapsedTicks = 0;\n    }\n  }\n\n  sendTimeoutNow",
      },
    ],
    hunts: [inScenario("lost-transfer")],
  },
  {
    id: "C01",
    bugs: [],
    title: "A leader commits entries of earlier terms by counting their copies",
    source: "Raft paper, 5.4.2, figure 8",
    patches: [
      {
        file: COMMIT_RULE,
        find: "allows: (log, index, term) => log.matches(index, term),",
        replace: "allows: (log, index, term) => term > 0 && log.termAt(index) !== null,",
      },
    ],
    hunts: [inScenario("figure-8")],
  },
  {
    id: "C04",
    bugs: [],
    title: "An append response from an earlier term advances a follower's match index",
    source: "Raft paper, 5.1; thesis, 3.8",
    patches: [
      {
        file: ROLES,
        find: "    if (message.term < this.#state.term) {\n      this.#outdated(message);",
        replace:
          '    if (message.term < this.#state.term && message.kind !== "appendResponse") {\n      this.#outdated(message);',
      },
    ],
    hunts: [inScenario("late-acknowledgement")],
  },
  {
    id: "C05",
    bugs: [],
    title: "Acknowledged appends stay in the in-flight window, which fills up permanently",
    source: "Flow control; etcd-raft's Inflights",
    patches: [
      { file: REPLICATOR, find: "    progress.inflights.freeTo(matchIndex);\n", replace: "" },
    ],
    hunts: [inFaults(20)],
  },
  {
    id: "C10",
    bugs: [],
    title: "Truncated entries still count as durable",
    source: "Raft paper, 5.3",
    patches: [
      {
        file: DURABILITY,
        find: "      batch.survivesTo = Math.min(batch.survivesTo, index - 1);",
        replace: "      batch.survivesTo = Math.max(batch.survivesTo, index - 1);",
      },
      {
        file: DURABILITY,
        find: "    this.#durableIndex = Math.min(this.#durableIndex, index - 1);",
        replace: "    this.#durableIndex = Math.max(this.#durableIndex, 0);",
      },
    ],
    hunts: [inScenario("counts-what-is-cut")],
  },
  {
    id: "C16",
    bugs: [],
    title: "A heartbeat carries a commit index beyond the follower's match index",
    source: "etcd-raft, bcastHeartbeat: min(match, committed)",
    patches: [
      {
        file: LEADER,
        find: "        commit: Math.min(commitIndex, progress.matchIndex),",
        replace: "        commit: commitIndex,",
      },
    ],
    hunts: [inFaults(20)],
  },
  {
    id: "C17",
    bugs: [],
    title: "A follower commits beyond the last entry that is known to match the leader's log",
    source: "Raft paper, figure 2, AppendEntries 5",
    patches: [
      {
        file: ACCEPTOR,
        find: "  state.commitTo(Math.min(request.commit, lastSent));",
        replace: "  state.commitTo(Math.min(request.commit, state.log.lastIndex));",
      },
    ],
    hunts: [inScenario("tail-of-the-deposed")],
  },
];
