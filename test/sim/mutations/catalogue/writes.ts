/** Defects in write forwarding, deduplication, error replies and deterministic apply. */
import { inFaults, inScenario, type Mutation } from "../mutation.ts";

const MACHINE = "packages/node/src/engine/state-machine/state-machine.ts";
const IN_APPLY = "packages/node/src/engine/state-machine/commands-in-apply.ts";
const PROPOSALS = "packages/node/src/cluster/replica/writes/proposals.ts";
const SESSIONS = "packages/node/src/engine/state-machine/sessions.ts";
const CHECK = "packages/node/src/engine/state-machine/write-check.ts";
const APPLIED = "packages/node/src/cluster/replica/writes/applied-state.ts";

export const writes: readonly Mutation[] = [
  {
    id: "R01",
    bugs: ["R01"],
    title: "A forwarded write is proposed repeatedly under new sequence numbers",
    source: "https://github.com/RedisLabs/redisraft/issues/13",
    patches: [
      {
        file: PROPOSALS,
        find: "    this.#removeOldest();\n    this.#appliedSequence = sequence;\n",
        replace:
          "    this.#removeOldest();\n    this.#appliedSequence = sequence;\n    const again = { ...batch, bytes: Buffer.from(batch.bytes), clients: [], attempts: 0, logged: false, placedInTerm: 0 };\n    again.sequence = this.#nextSequence++;\n    renumber(again.bytes, again);\n    this.#queuedBytes += again.bytes.length;\n    this.#batches.push(again);\n",
      },
    ],
    hunts: [inFaults(10)],
  },
  {
    id: "R06",
    bugs: ["R06"],
    title: "A write that may be in a log gets an error that means it was not applied",
    source: "https://github.com/RedisLabs/redisraft/issues/23",
    patches: [
      {
        file: PROPOSALS,
        find: '"UNKNOWNOUTCOME the write was sent but its outcome did not come back; it may have been applied"',
        replace: '"CLUSTERDOWN no leader; the write was not applied"',
      },
    ],
    hunts: [inScenario("given-up")],
  },
  {
    id: "R12",
    bugs: ["R12"],
    title: "A batch that was sent twice is applied twice",
    source: "https://github.com/RedisLabs/redisraft/issues/52",
    patches: [
      {
        file: SESSIONS,
        find: '    if (sequence <= session.sequence) return "duplicate";',
        replace: '    if (sequence <= session.sequence) return "next";',
      },
    ],
    hunts: [inScenario("sent-twice")],
  },
  {
    id: "R57",
    bugs: ["R57"],
    title: "A node retries a write with an unknown outcome as a new write",
    source: "Jepsen on TiDB 2.1.7",
    patches: [
      {
        file: PROPOSALS,
        find: "    for (; open > 0; open--) {\n      fail(\n        this.#removeOldest(),",
        replace:
          "    for (let at = 0; at < open; at++) {\n      fail(\n        { ...this.#batches[at] },",
      },
      {
        file: PROPOSALS,
        find: "    this.#beginIncarnation();\n  }\n\n  #untaken(",
        replace:
          "    for (const batch of this.#batches) Object.assign(batch, { clients: [], timedFromMs: Infinity });\n    this.#beginIncarnation();\n  }\n\n  #untaken(",
      },
    ],
    hunts: [inScenario("given-up")],
  },
  {
    id: "C09",
    bugs: [],
    title: "A batch is applied although the one before it is missing",
    source: "Thesis, 6.3",
    patches: [
      {
        file: SESSIONS,
        find: '    if (sequence !== session.sequence + 1) return "gap";\n',
        replace: "",
      },
      {
        file: SESSIONS,
        find: "    session.sequence = sequence;\n",
        replace: "    session.sequence = Math.max(session.sequence, sequence);\n",
      },
    ],
    hunts: [inScenario("overtaken")],
  },
  {
    id: "R24",
    bugs: ["R24"],
    title: "Apply refuses a write only on the node where its client waits",
    source: "https://github.com/etcd-io/etcd/issues/14571",
    patches: [
      {
        file: IN_APPLY,
        find: "    const refusal = check.refusal(asker, nowMs, command, argv);",
        replace:
          "    const refusal = client === undefined ? null : check.refusal(asker, nowMs, command, argv);",
      },
    ],
    hunts: [inFaults(60)],
  },
  {
    id: "R56",
    bugs: ["R56"],
    title: "Apply trusts the earlier permission check although the user has changed since",
    source: "https://github.com/redis/redis/issues/8370",
    patches: [
      {
        file: CHECK,
        find: "    return aclRevision === this.#users.revision && this.#users.nextExpiryMs > timeMs;",
        replace: "    return aclRevision <= this.#users.revision && timeMs >= 0;",
      },
    ],
    hunts: [inFaults(60)],
  },
  {
    id: "C07",
    bugs: [],
    title: "Keys expire by the clock of the node that applies",
    source: "Apply must be deterministic",
    patches: [
      {
        file: APPLIED,
        find: "    this.apply(this.#replica.machine, this.#listener, budget);",
        replace:
          "    Object.assign(this.#replica.machine, { localNowMs: this.#replica.clock.nowMs() });\n    this.apply(this.#replica.machine, this.#listener, budget);",
      },
      {
        file: MACHINE,
        find: "    this.context.nowMs = this.timeMs;",
        replace: '    this.context.nowMs = Number(Reflect.get(this, "localNowMs") ?? this.timeMs);',
      },
    ],
    hunts: [inFaults(20)],
  },
];
