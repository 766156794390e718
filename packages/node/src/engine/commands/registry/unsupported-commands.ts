/**
 * Redis 7.0 commands that Ferrite does not support, with their ACL categories and the reason. They cannot run, but ACL
 * rules may name them, so that users and ACL files from Redis keep their meaning.
 */
import type { CommandGroup } from "../command.ts";

export type UnsupportedCommand = readonly [name: string, categories: string, refused: string];

const OTHER_RESHARDING = "slots move as a whole, by `ferrite shard` or `CLUSTER MIGRATESLOTS`";
const MAP_IN_LOG = "the slot map is kept in the Raft log, and epochs rise by themselves";
const NO_SLOT_INDEX = "keys are not filed by slots; `SCAN` goes through all of them";
const OTHER_MEMBERS = "members are changed by `FERRITE.MEMBER`, and leaders by `FERRITE.LEADER`";
const NO_REPLICAS_OF_REDIS =
  "nodes follow the log of their cluster; `ferrite export` has the data for a Redis";
const OTHER_WAY = "`ferrite export` and `ferrite import` take keys from one server to another";
const OTHER_FAILOVER = "`FAILOVER` hands leadership over";
const GOSSIP = "`FERRITE.GOSSIP` tells who reaches whom";

export const UNSUPPORTED_BY_GROUP: Readonly<
  Partial<Record<CommandGroup, readonly UnsupportedCommand[]>>
> = {
  generic: [["migrate", "keyspace write slow dangerous", OTHER_WAY]],
  server: [
    ["psync", "admin slow dangerous", NO_REPLICAS_OF_REDIS],
    ["restore-asking", "keyspace write slow dangerous", OTHER_RESHARDING],
  ],
  cluster: [
    ["cluster|addslots", "admin slow dangerous", OTHER_RESHARDING],
    ["cluster|addslotsrange", "admin slow dangerous", OTHER_RESHARDING],
    ["cluster|bumpepoch", "admin slow dangerous", MAP_IN_LOG],
    ["cluster|count-failure-reports", "admin slow dangerous", GOSSIP],
    ["cluster|countkeysinslot", "slow", NO_SLOT_INDEX],
    ["cluster|delslots", "admin slow dangerous", OTHER_RESHARDING],
    ["cluster|delslotsrange", "admin slow dangerous", OTHER_RESHARDING],
    ["cluster|failover", "admin slow dangerous", OTHER_FAILOVER],
    ["cluster|flushslots", "admin slow dangerous", OTHER_RESHARDING],
    ["cluster|forget", "admin slow dangerous", OTHER_MEMBERS],
    ["cluster|getkeysinslot", "slow", NO_SLOT_INDEX],
    ["cluster|links", "slow", GOSSIP],
    ["cluster|meet", "admin slow dangerous", OTHER_MEMBERS],
    ["cluster|replicate", "admin slow dangerous", OTHER_MEMBERS],
    ["cluster|reset", "admin slow dangerous", OTHER_MEMBERS],
    ["cluster|saveconfig", "admin slow dangerous", MAP_IN_LOG],
    ["cluster|set-config-epoch", "admin slow dangerous", MAP_IN_LOG],
    ["cluster|setslot", "admin slow dangerous", OTHER_RESHARDING],
  ],
};

export const UNSUPPORTED_COMMANDS: readonly UnsupportedCommand[] = Object.values(
  UNSUPPORTED_BY_GROUP,
)
  .flat()
  .toSorted(([a], [b]) => (a < b ? -1 : 1));
