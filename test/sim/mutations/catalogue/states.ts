/** Defects in the comparison of state hashes between nodes, and in the response to a mismatch (R32). */
import { inScenario, type Mutation } from "../mutation.ts";

const CHECKS = "packages/node/src/cluster/replica/checks/state-checks.ts";
const PORTS = "packages/node/src/cluster/replica/checks/state-checks.ts";
const VERDICT = "packages/node/src/cluster/replica/checks/state-verdict.ts";
const HEADER = "packages/node/src/engine/state-machine/snapshot-format.ts";

const SOURCE = "https://github.com/etcd-io/etcd/issues/14039";

export const states: readonly Mutation[] = [
  {
    id: "R32-silent",
    bugs: ["R32"],
    title: "A node that has not reported its state hash counts as equal",
    source: SOURCE,
    patches: [
      {
        file: VERDICT,
        find: '  if (report === null || report === BUSY || right === null) return "unknown";',
        replace:
          '  if (report === BUSY || right === null) return "unknown";\n' +
          '  if (report === null) return "equal";',
      },
    ],
    hunts: [inScenario("a-silent-node")],
  },
  {
    id: "R32-answered",
    bugs: ["R32"],
    title: "The majority is computed over the nodes that replied instead of all voters",
    source: SOURCE,
    patches: [
      {
        file: VERDICT,
        find: "    if (count * 2 > reports.length) return report;",
        replace:
          "    if (count * 2 > reports.filter((each) => each !== null).length) return report;",
      },
    ],
    hunts: [inScenario("two-of-five-differ-alike")],
  },
  {
    id: "R32-half",
    bugs: ["R32"],
    title: "Half of the voters suffice to decide which state is correct",
    source: "A majority is more than half",
    patches: [
      {
        file: VERDICT,
        find: "    if (count * 2 > reports.length) return report;",
        replace: "    if (count * 2 >= reports.length) return report;",
      },
    ],
    hunts: [inScenario("half-of-them-differ")],
  },
  {
    id: "R32-busy",
    bugs: ["R32"],
    title: "Nodes that were too busy to hash their state count as agreeing",
    source: SOURCE,
    patches: [
      {
        file: VERDICT,
        find: "    if (report !== null && report !== BUSY) counts.set(",
        replace: "    if (report !== null) counts.set(",
      },
    ],
    hunts: [inScenario("two-are-busy")],
  },
  {
    id: "R32-leader",
    bugs: ["R32"],
    title: "The leader's state counts as correct regardless of the other nodes",
    source: "etcd trusted the leader's hash before its check used a quorum",
    patches: [
      {
        file: PORTS,
        find: "function votersOf({ machine }: ReplicaContext): StateVoters {",
        replace: "function votersOf({ machine, core }: ReplicaContext): StateVoters {",
      },
      {
        file: PORTS,
        find: "  return { voters, others: [...votersOutgoing, ...learners, ...learnersNext] };",
        replace:
          "  const others = [...voters, ...votersOutgoing, ...learners, ...learnersNext];\n" +
          "  return { voters: [core.leader() ?? voters[0]], others };",
      },
    ],
    hunts: [inScenario("the-leader-differs")],
  },
  {
    id: "R32-serves",
    bugs: ["R32"],
    title: "A node keeps serving although it knows that its state has diverged",
    source: "https://github.com/etcd-io/etcd/issues/8313",
    patches: [
      {
        file: CHECKS,
        find: '    if (own?.state === "different") this.#diverge(open.index);\n',
        replace: "",
      },
    ],
    hunts: [inScenario("a-follower-differs")],
  },
  {
    id: "R32-restart",
    bugs: ["R32"],
    title: "A restarted node stops because of the hash that its previous process reported",
    source: "Found here by test",
    patches: [
      {
        file: CHECKS,
        find: "    if (!this.replica.service.isCaughtUp) {",
        replace: '    if (!this.replica.service.isCaughtUp && id === "") {',
      },
    ],
    hunts: [inScenario("a-follower-differs")],
  },
  {
    id: "R32-alarm",
    bugs: ["R32"],
    title: "The alarm about a diverged leader is lost when that leader steps down",
    source: "Only the leader can log an alarm, and leadership may change first",
    patches: [
      {
        file: CHECKS,
        find: "    if (this.#alarms.size === 0 || !this.replica.leads()) return;",
        replace: "    if (!this.replica.leads()) return this.#alarms.clear();",
      },
    ],
    hunts: [inScenario("the-leader-differs")],
  },
  {
    id: "R32-late",
    bugs: ["R32"],
    title: "Part of the state is hashed later instead of at the check's log index",
    source: "Only hashes of one log position can be compared",
    patches: [
      {
        file: CHECKS,
        find: "        this.#report(digestOf(walk.hash.hex(), walk.rest));",
        replace:
          "        this.#report(digestOf(walk.hash.hex(), this.replica.machine.metadataHash()));",
      },
    ],
    hunts: [inScenario("compared-under-load")],
  },
  {
    id: "R32-mixed",
    bugs: ["R32"],
    title: "A report for an earlier comparison counts for the next one",
    source: "Only hashes of one log position can be compared",
    patches: [
      {
        file: CHECKS,
        find: "    else if (this.#open?.id === id) this.#reported(",
        replace: "    else if (this.#open !== null) this.#reported(",
      },
    ],
    hunts: [inScenario("compared-under-load")],
  },
  {
    id: "R32-order",
    bugs: ["R32"],
    title: "The hash depends on the order of fields, so a node restored from a snapshot differs",
    source: "Found here by the simulator",
    patches: [
      {
        file: HEADER,
        find: "  const small = canonicalJson(",
        replace: "  const small = JSON.stringify(",
      },
    ],
    hunts: [inScenario("restored-and-compared")],
  },
];
