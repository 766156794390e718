/** Defects in bootstrapping a cluster and in adding or removing members. */
import { inScenario, type Mutation } from "../mutation.ts";

const BOOTSTRAP = "packages/node/src/cluster/transport/bootstrap/bootstrap.ts";
const HEADER = "packages/node/src/engine/state-machine/snapshot-format.ts";
const TABLE = "packages/node/src/engine/membership/members-table.ts";
const WANTED = "packages/node/src/engine/membership/configuration-roles.ts";

export const members: readonly Mutation[] = [
  {
    id: "R11",
    bugs: ["R11"],
    title: "A promoted learner is listed as both voter and learner",
    source: "https://github.com/RedisLabs/redisraft/issues/48",
    patches: [
      {
        file: WANTED,
        find: "  const learners = current.learners.filter((id) => id !== target && id !== change.replaces);",
        replace: "  const learners = current.learners.filter((id) => id !== change.replaces);",
      },
    ],
    hunts: [inScenario("a-member-joins")],
  },
  {
    id: "R15",
    bugs: ["R15"],
    title: "A node that asked to join before the cluster formed is never admitted",
    source: "https://github.com/RedisLabs/redisraft/issues/187",
    patches: [
      {
        file: BOOTSTRAP,
        find: "    this.#reports.set(name, report);",
        replace: "    if (before === undefined) this.#reports.set(name, report);",
      },
    ],
    hunts: [inScenario("bootstraps")],
  },
  {
    id: "R30",
    bugs: ["R30"],
    title: "A promotion is recorded in the Raft configuration but not in the member table",
    source: "https://github.com/etcd-io/etcd/issues/19557",
    patches: [
      {
        file: TABLE,
        find: "    const isDone = change !== null && isFulfilled(change, now);",
        replace:
          "    const isDone = change !== null && isFulfilled(change, now) && before === now;",
      },
    ],
    hunts: [inScenario("a-member-joins")],
  },
  {
    id: "R31",
    bugs: ["R31"],
    title: "A node that was added as a learner becomes a voter",
    source: "https://github.com/etcd-io/etcd/issues/21694",
    patches: [
      { file: WANTED, find: "      return !change.asLearner;", replace: "      return true;" },
      {
        file: WANTED,
        find: "configuration.voters.includes(target) || (asLearner && named.has(target));",
        replace: "configuration.voters.includes(target) || (asLearner && named.size === 0);",
      },
    ],
    hunts: [inScenario("a-learner-stays-one")],
  },
  {
    id: "R31-again",
    bugs: ["R31"],
    title: "A removed node's old disk is admitted when its name is added again",
    source: "https://github.com/etcd-io/etcd/issues/20340",
    patches: [
      {
        file: TABLE,
        find: "    return this.#removed.has(id);",
        replace: '    return this.#removed.has(id) && id === "";',
      },
    ],
    hunts: [inScenario("a-removed-disk-stays-out")],
  },
  {
    id: "R45",
    bugs: ["R45"],
    title: "A wiped node that starts first forms a cluster with the nodes that it reaches",
    source: "https://github.com/nats-io/nats-server/issues/2792",
    patches: [
      {
        file: BOOTSTRAP,
        find: "    if (missing.length > 0) {",
        replace: "    if (missing.length > 1) {",
      },
    ],
    hunts: [inScenario("bootstraps")],
  },
  {
    id: "C29",
    bugs: ["R30"],
    title: "Restoring a snapshot does not restore the member table",
    source: "https://github.com/etcd-io/etcd/issues/20793",
    patches: [
      {
        file: HEADER,
        find: '  readable("members", () => parts.members.restore(header.members));\n',
        replace: "",
      },
    ],
    hunts: [inScenario("two-snapshots")],
  },
];
