/** Defects in slot migration that lose, duplicate or orphan keys. The first seven are bugs of other systems. */
import { seedOf, type MoveFault, type Step } from "../../shards/move-faults.ts";
import { seedOfScenario, type Scenario } from "../../shards/revocation-scenarios.ts";
import type { Hunt, Mutation } from "../mutation.ts";

const MOVES = "packages/node/src/engine/state-machine/shards/moves-in-apply.ts";
const CHECK = "packages/node/src/engine/state-machine/slot-check.ts";
const MAPS = "packages/node/src/engine/shards";
const TRANSFER = "packages/storage/src/keyspace/transfer";
const SERVICES = "packages/node/src/cluster/shards";

function inMoves(fault: MoveFault["fault"], step: Step): Hunt[] {
  return [{ in: "moves", firstSeed: seedOf(fault, step), seedsMax: 10 }];
}

/** A defect that lets a shard accept a deleted user, or stops a shard needlessly. */
function ofRevocation(
  id: string,
  title: string,
  patch: Mutation["patches"][number],
  scenario: Scenario,
): Mutation {
  return {
    id,
    bugs: [],
    title,
    source: "No shard accepts a user after the acknowledged deletion",
    patches: [patch],
    hunts: [{ in: "revocations", firstSeed: seedOfScenario(scenario), seedsMax: 1 }],
  };
}

export const shards: readonly Mutation[] = [
  {
    id: "move-failover",
    bugs: [],
    title: "A source's new leader does not notify the target of slots that were given away",
    source: "valkey #2724",
    patches: [
      {
        file: `${SERVICES}/slot-mover.ts`,
        find: 'if (outgoing.phase === "given") {',
        replace: 'if (outgoing.phase === "given" && this.#given !== null) {',
      },
    ],
    hunts: inMoves("source leader crashes", "give"),
  },
  {
    id: "move-thaw",
    bugs: [],
    title: "The source accepts writes when its pause times out, and the target takes over anyway",
    source: "redis #15629",
    patches: [
      {
        file: `${SERVICES}/shard-service.ts`,
        find: "PAUSE_MS_MAX = 10_000;",
        replace: "PAUSE_MS_MAX = 10;",
      },
      {
        file: "packages/node/src/server/redis/dispatch/slot-routing.ts",
        find: 'if (typeof waited === "string") return waited;',
        replace:
          'if (typeof waited === "string") return state === SlotState.Frozen ? null : waited;',
      },
      {
        file: CHECK,
        find: "shards.stateOf(slot) <= SlotState.Copying ?",
        replace: "shards.stateOf(slot) <= SlotState.Frozen ?",
      },
    ],
    hunts: inMoves("links are slow", "freeze"),
  },
  {
    id: "move-unstored",
    bugs: [],
    title: "The target acknowledges a batch that it could not store",
    source: "Garnet #1912",
    patches: [
      {
        file: MOVES,
        find: "    return `ERR the target cannot store a key: ${error.message}`;\n",
        replace: "",
      },
      {
        file: MOVES,
        find: "write.checksum === null || write.checksum === checksum;",
        replace: "true;",
      },
    ],
    hunts: inMoves("a batch is corrupt", "begin"),
  },
  {
    id: "move-replicas",
    bugs: [],
    title: "Only the node that the source contacts learns that the import has ended",
    source: "redis #10933",
    patches: [
      {
        file: "packages/node/src/engine/state-machine/internal-writes-in-apply.ts",
        find: "  const outcome = run(machine, words, index);",
        replace:
          '    if (words[1]?.includes("kind\\xa3own") && reply.constructor.name === "SilentReply") return;\n' +
          "  const outcome = run(machine, words, index);",
      },
    ],
    hunts: inMoves("target leader crashes", "own"),
  },
  {
    id: "move-split",
    bugs: [],
    title: "An interrupted move leaves the keys that were copied at the target",
    source: "redis #4333, #14414",
    patches: [
      {
        file: MOVES,
        find: "incoming.batches === 0 ? {} : { cleanupIndex: index };",
        replace: "{};",
      },
    ],
    hunts: [
      ...inMoves("a batch is corrupt", "import"),
      ...inMoves("source leader crashes", "freeze"),
    ],
  },
  {
    id: "move-late-import",
    bugs: [],
    title: "A deposed leader's late batch overwrites newer values",
    source: "RedisRaft's guard with the source's term",
    patches: [
      {
        file: MOVES,
        find: "isNext ? importBatch(machine, incoming, write, index) : OUTDATED;",
        replace:
          "isNext ? importBatch(machine, incoming, write, index) : storeKeys(machine, asBuffer(write.keys));",
      },
      { file: MOVES, find: "!== SlotState.Importing) {", replace: "=== SlotState.Elsewhere) {" },
    ],
    hunts: inMoves("a batch arrives late", "import"),
  },
  {
    id: "move-search",
    bugs: [],
    title:
      "A search accepts the shards' partial results although they miss a slot or cover it twice",
    source: "Redis 8.4's known limitations; valkey-search #181",
    patches: [
      {
        file: `${SERVICES}/all-shards-query.ts`,
        find: "if (coversEverySlotOnce(all))",
        replace: "if (all.length === candidates.length)",
      },
    ],
    hunts: inMoves("links are slow", "give"),
  },
  {
    id: "move-clock",
    bugs: [],
    title: "The target keeps its own time, so keys that expired at the source come back",
    source: "Expired keys stay gone",
    patches: [
      { file: MOVES, find: "  machine.advanceTime(write.timeMs);\n", replace: "" },
      { file: MOVES, find: "    machine.advanceTime(frozen.timeMs);\n", replace: "" },
    ],
    hunts: inMoves("first leader crashes", "own"),
  },
  {
    id: "move-fencing",
    bugs: [],
    title: "The target keeps its own change counter, so fencing tokens decrease",
    source: "Fencing tokens keep rising",
    patches: [
      {
        file: MOVES,
        find: "  machine.changes.stamps.advanceTo(write.changeCount);\n",
        replace: "",
      },
      {
        file: MOVES,
        find: "    machine.changes.stamps.advanceTo(frozen.changeCount);\n",
        replace: "",
      },
    ],
    hunts: inMoves("first leader crashes", "own"),
  },
  {
    id: "move-queue",
    bugs: [],
    title: "Elements that are popped from a large list after they were sent stay at the target",
    source: "A value may change while its chunks are sent",
    patches: [
      {
        file: `${TRANSFER}/trees-export.ts`,
        find: "    const gaps = this.#gaps;\n    let first = 0;",
        replace:
          "    const gaps = this.#gaps;\n    if (gaps.length === 0) return true;\n    let first = 0;",
      },
      {
        file: `${TRANSFER}/large-values.ts`,
        find: "root.count === rootIn(entry, place).count",
        replace: "true",
      },
    ],
    hunts: inMoves("links are slow", "begin"),
  },
  {
    id: "move-blocks",
    bugs: [],
    title: "A large string that is written after its chunks were sent is not compared again",
    source: "A value may change while its chunks are sent",
    patches: [
      {
        file: `${SERVICES}/pending-keys.ts`,
        find: "    this.#exports.get(name)?.markChanged();\n",
        replace: "",
      },
    ],
    hunts: inMoves("links are slow", "begin"),
  },
  {
    id: "shards-users",
    bugs: [],
    title: "A change of users is acknowledged before the other shards have it",
    source: "One set of users for the whole cluster",
    patches: [
      {
        file: `${SERVICES}/change-spreading.ts`,
        find: "others.length === 0) return done(null);",
        replace: "others.length >= 0) return done(null);",
      },
    ],
    hunts: [{ in: "revocations", seedsMax: 4 }],
  },
  {
    id: "repair-dropped-move",
    bugs: [],
    title: "A recovered first shard admits only shards that own what its own map says",
    source: "release 0.2.0",
    patches: [
      {
        file: `${MAPS}/map-changes.ts`,
        find: "  if (status === undefined) {\n    const joined",
        replace: "  if (status === undefined || !status.isRestored) {\n    const joined",
      },
    ],
    hunts: inMoves("first is recovered", "give"),
  },
  {
    id: "repair-refused",
    bugs: [],
    title: "A shard that was lost during its move cannot be replaced",
    source: "release 0.2.0",
    patches: [
      {
        file: `${MAPS}/map-changes.ts`,
        find: "  if (status === undefined) {\n    const joined",
        replace: "  if (status === undefined || moveOf(map, id) !== undefined) {\n    const joined",
      },
    ],
    hunts: inMoves("source is recovered", "begin"),
  },
  {
    id: "repair-prepared",
    bugs: [],
    title: "A repair discards a prepared import",
    source: "the rules of a repair",
    patches: [
      {
        file: "packages/node/src/engine/state-machine/shards/shards-in-apply.ts",
        find: 'incoming?.phase === "importing" ? withoutImport',
        replace: "incoming !== null ? withoutImport",
      },
    ],
    hunts: inMoves("source is restored from a backup", "prepare"),
  },
  {
    id: "repair-restored-wins",
    bugs: [],
    title: "A restored shard wins a slot against an intact one",
    source: "the rules of a repair",
    patches: [
      {
        file: `${MAPS}/repair.ts`,
        find: "claims.isRestored ? Rank.Doubtful : intact",
        replace: "claims.isRestored ? intact + 2 : intact",
      },
    ],
    hunts: inMoves("source is restored from an old backup", "begin"),
  },
  {
    id: "repair-given",
    bugs: [],
    title: "A source does not take back slots that it has given to a lost target",
    source: "the rules of a repair",
    patches: [
      {
        file: `${MAPS}/shard-state.ts`,
        find: "if (outgoing?.intactEpoch !== undefined)",
        replace: "if (outgoing?.intactEpoch === -1)",
      },
    ],
    hunts: inMoves("target is restored from a backup", "give"),
  },
  ofRevocation(
    "shards-serve-ok",
    "A change of users is acknowledged although an isolated shard serves without it",
    {
      file: `${SERVICES}/change-spreading.ts`,
      find: 'if (clusterId === null || node.isolationRule === "serve") return false;',
      replace: "if (clusterId === null) return false;",
    },
    "an isolated shard follows serve",
  ),
  ofRevocation(
    "shards-serve-stops",
    "An isolated shard stops serving although the isolation rule is serve",
    {
      file: `${SERVICES}/secondary-shard.ts`,
      find: 'this.node.isolationRule !== "serve";',
      replace: "true;",
    },
    "an isolated shard follows serve",
  ),
  ofRevocation(
    "shards-minority-serves",
    "An isolated shard keeps serving without a majority",
    {
      file: `${SERVICES}/secondary-shard.ts`,
      find: 'this.node.isolationRule !== "serve";',
      replace: "false;",
    },
    "a shard is isolated and restarts",
  ),
  ofRevocation(
    "shards-vote-uncopied",
    "A shard counts a vote without copying the newer users that came with it",
    {
      file: `${SERVICES}/majority-contact.ts`,
      find: "if (Object.keys(parts).length === 0) return true;",
      replace: "if (parts !== null) return true;",
    },
    "a shard reaches only a shard other than the first",
  ),
  ofRevocation(
    "shards-no-majority",
    "A change of users is acknowledged although no majority has it",
    {
      file: `${SERVICES}/change-spreading.ts`,
      find: "if (!needsMajority || isMajority(map, holders)) {",
      replace: "if (needsMajority || isMajority(map, holders)) {",
    },
    "the first shard is isolated",
  ),
  ofRevocation(
    "shards-early-wait",
    "The wait for an isolated shard begins before a majority has the change",
    {
      file: `${SERVICES}/change-spreading.ts`,
      find: "stoppedAtMs ??= nowMs +",
      replace: "stoppedAtMs ??= startMs +",
    },
    "the change reaches a majority late",
  ),
  ofRevocation(
    "shards-small-majority",
    "Two of five shards count as a majority",
    { file: `${MAPS}/slot-map.ts`, find: "> voting.length;", replace: ">= voting.length - 1;" },
    "two of five shards are isolated together",
  ),
  ofRevocation(
    "shards-old-voters",
    "The first shard assumes that isolated shards know which shards vote",
    {
      file: "packages/node/src/engine/state-machine/shards/shards-in-apply.ts",
      find: 'rule === "majority" ? votingShards(record!.map) : [];',
      replace: "votingShards(record!.map).slice(0, 1);",
    },
    "two of five shards miss that they are no longer a majority",
  ),
  ofRevocation(
    "shards-former-group",
    "A replacement joins while its isolated former group still serves",
    {
      file: `${SERVICES}/first-shard.ts`,
      find: "this.#delaysJoin(id)",
      replace: "id < 0",
    },
    "a shard is replaced while it is isolated",
  ),
  ofRevocation(
    "shards-rule-unconfirmed",
    "The first shard assumes that an isolated shard knows that the rule is no longer serve",
    {
      file: `${SERVICES}/change-spreading.ts`,
      find: "node.record!.strictRule?.confirmed.includes(clusterId) ?? true",
      replace: "true",
    },
    "an isolated shard misses the switch from serve",
  ),
  ofRevocation(
    "shards-unjoined",
    "A restored first shard ignores the shards that have not joined it again",
    {
      file: "packages/node/src/engine/commands/shared-level.ts",
      find: " || slots.length > 0 || repair !== undefined",
      replace: "",
    },
    "the first shard is restored from before the switch to serve",
  ),
];
