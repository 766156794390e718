/**
 * The commands and options of Redis 8.12 and Valkey 9 that Ferrite does not support, with the reason. ACL rules may name
 * the commands, so that users and ACL files from those servers keep their meaning.
 */
import { LEVEL_0_4, LEVEL_0_5 } from "../../feature-level.ts";
import type { CommandGroup } from "../command.ts";

/** `needsLevel` is the feature level from which ACL rules may name the command. */
export type UnsupportedCommand = readonly [
  name: string,
  categories: string,
  refused: string,
  needsLevel?: number,
];

const OTHER_RESHARDING = "slots move as a whole, by `ferrite shard` or `CLUSTER MIGRATESLOTS`";
const MAP_IN_LOG = "the slot map is kept in the Raft log, and epochs rise by themselves";
const NO_SLOT_INDEX = "keys are not filed by slots; `SCAN` goes through all of them";
const OTHER_MEMBERS = "members are changed by `FERRITE.MEMBER`, and leaders by `FERRITE.LEADER`";
const OTHER_WAY = "`ferrite export` and `ferrite import` take keys from one server to another";
const OTHER_FAILOVER = "`FAILOVER` hands leadership over";
const GOSSIP = "`FERRITE.GOSSIP` tells who reaches whom";
const NO_COMPRESSED_BITMAPS = "bitmaps are plain strings here";
const NO_ARRAYS = "Ferrite has no arrays; use a list or a hash";

function recent(names: string, categories: string, reason: string): readonly UnsupportedCommand[] {
  return names.split(" ").map((name) => [name, categories, reason, LEVEL_0_4]);
}

export const UNSUPPORTED_BY_GROUP: Readonly<
  Partial<Record<CommandGroup, readonly UnsupportedCommand[]>>
> = {
  generic: [["migrate", "keyspace write slow dangerous", OTHER_WAY]],
  list: [
    ...recent("arcount arget arlen armget arnext", "read fast", NO_ARRAYS),
    ...recent("argetrange argrep arinfo arlastitems arop arscan", "read slow", NO_ARRAYS),
    ...recent("ardel arinsert armset arseek arset", "write fast", NO_ARRAYS),
    ...recent("ardelrange arring", "write slow", NO_ARRAYS),
  ],
  bitmap: [
    ["bitconvert", "write bitmap slow", NO_COMPRESSED_BITMAPS, LEVEL_0_5],
    ["bitroarop", "write bitmap slow", NO_COMPRESSED_BITMAPS, LEVEL_0_5],
    ["bitrangeintarray", "read bitmap slow", NO_COMPRESSED_BITMAPS, LEVEL_0_5],
  ],
  connection: recent("client|import-source", "slow connection", OTHER_WAY),
  server: [
    ...recent("commandlog", "admin slow dangerous", "`SLOWLOG` lists slow commands"),
    ...recent("trimslots", "keyspace write slow dangerous", OTHER_RESHARDING),
    ["backup", "admin slow dangerous", "use `ferrite backup`", LEVEL_0_5],
  ],
  cluster: [
    ...recent("clusterscan", "keyspace read slow", "send `SCAN` to each shard"),
    ...recent("cluster|slot-stats", "slow", NO_SLOT_INDEX),
    ...recent("cluster|flushslot", "keyspace write admin slow dangerous", NO_SLOT_INDEX),
    ...recent(
      "cluster|migration cluster|syncslots cluster|cancelslotmigrations cluster|getslotmigrations",
      "admin slow dangerous",
      OTHER_RESHARDING,
    ),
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

/** Modules, by the prefix of their commands. */
export const UNSUPPORTED_PREFIXES: readonly (readonly [prefix: string, refused: string])[] = [
  ["TS.", "Ferrite has no time series; use a stream or a sorted set"],
  [
    "FT.",
    "the search commands of Ferrite are FT.CREATE, FT.SEARCH, FT.AGGREGATE, FT.HYBRID, FT.INFO, " +
      "FT.ALTER, FT.ALIASADD, FT.ALIASUPDATE, FT.ALIASDEL, FT.DROPINDEX and FT._LIST",
  ],
];

const CLIENT_FILTERS =
  "NAME IDLE FLAGS LIB-NAME LIB-VER DB CAPA IP NOT-TYPE NOT-ID NOT-USER NOT-ADDR NOT-LADDR " +
  "NOT-NAME NOT-FLAGS NOT-LIB-NAME NOT-LIB-VER NOT-DB NOT-CAPA NOT-IP";

/** Options of Valkey, by command. */
export const UNSUPPORTED_OPTIONS: Readonly<
  Record<string, readonly [options: string, refused: string]>
> = {
  BGSAVE: ["CANCEL", "a snapshot does not block clients, and runs to its end"],
  SHUTDOWN: ["SAFE FAILOVER", "every shutdown transfers leadership first"],
  "CLIENT KILL": [
    CLIENT_FILTERS,
    "find the connections with `CLIENT LIST`, and close them by `ID`",
  ],
  "CLIENT LIST": [
    `USER ADDR LADDR SKIPME MAXAGE ${CLIENT_FILTERS}`,
    "filter the lines of the reply",
  ],
};
