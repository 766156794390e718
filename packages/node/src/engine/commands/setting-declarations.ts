/**
 * The declarations of the cluster-wide settings. The configuration, the manual, the log and snapshots all derive from
 * this table. Its order is part of the state hash, so a new setting goes at the end.
 */
import { defaultCollectionLimits, type CollectionLimits } from "@ferrite/storage/collection-limits";
import { LEVEL_0_1, LEVEL_0_2, LEVEL_0_3, LEVEL_0_4, LEVEL_0_5 } from "../feature-level.ts";
import {
  DEFAULT_CONSISTENCY_LEVELS,
  type DefaultConsistency,
} from "./arguments/consistency-levels.ts";

/** In the order in which Redis lists them. */
export const EVICTION_POLICIES = [
  "volatile-lru",
  "volatile-lfu",
  "volatile-random",
  "volatile-ttl",
  "allkeys-lru",
  "allkeys-lfu",
  "allkeys-random",
  "noeviction",
] as const;
export type EvictionPolicy = (typeof EVICTION_POLICIES)[number];

/** The values of `acl-isolated-shards` (engine/shards/slot-map.ts). */
export const ISOLATION_RULES = ["majority", "serve"] as const;

export const SCRIPT_STEPS_MAX = 5_000_000;
export const WORK_MS_MAX = 5000;

/** The compiler demands a declaration for each field. */
export interface DeclaredSettings extends Readonly<CollectionLimits> {
  readonly listCompressDepth: number;
  readonly maxMemoryPolicy: EvictionPolicy;
  readonly maxDiskBytes: number;
  readonly debugSpillBytes: number;
  /** Nodes read this through `ReplicatedSettings.defaultConsistency`, which also covers a cluster that is still forming. */
  readonly defaultReadConsistency: DefaultConsistency;
  /** The state holds `majority` under its former name `refuse`, or as `unset`. Read it with `isolationRule`. */
  readonly isolatedShards: (typeof ISOLATION_RULES)[number] | "refuse" | "unset";
  readonly searchDialect: number;
  readonly scriptStepsMax: number;
  /** Read this and the next with `workLimitMs`. */
  readonly workMsMax: number;
  readonly busyReplyThresholdMs: number;
  readonly requestMemoryBytesMax: number;
  readonly replicatesJson: "no" | "yes";
  readonly allowsIncompleteReplicas: "no" | "yes";
  readonly isReadOnly: "no" | "yes";
  /** See quota-text.ts. */
  readonly memoryQuotas: string;
}

export type SettingValues =
  | { readonly kind: "count" | "quotas" }
  | { readonly kind: "integer" | "bytes"; readonly min: number; readonly max: number }
  | {
      readonly kind: "choice";
      readonly words: readonly string[];
      readonly aliases?: Readonly<Record<string, string>>;
    };

export interface SettingDeclaration<Value extends number | string> {
  /** The log and snapshots store this name. */
  readonly name: string;
  /** The name in earlier versions of Redis. */
  readonly formerName?: string;
  /** The feature level that the cluster needs to replicate the setting. */
  readonly level: number;
  readonly values: SettingValues;
  readonly default: Value;
  /** What a stored state without this setting means, if that is not the default. It must never change. */
  readonly whenAbsent?: Value;
  readonly about: string;
}

const LIMITS = defaultCollectionLimits();
const INT_MAX = 2147483647;
const UNLIMITED = Number.MAX_SAFE_INTEGER;
const ANY_BYTES: SettingValues = { kind: "bytes", min: 0, max: UNLIMITED };

export const SETTING_DECLARATIONS: {
  readonly [Field in keyof DeclaredSettings]: SettingDeclaration<DeclaredSettings[Field]>;
} = {
  hashPackedEntriesMax: {
    name: "hash-max-listpack-entries",
    formerName: "hash-max-ziplist-entries",
    level: LEVEL_0_1,
    values: { kind: "count" },
    default: LIMITS.hashPackedEntriesMax,
    about: "Maximum number of fields in a hash that uses the compact encoding.",
  },
  hashPackedValueBytesMax: {
    name: "hash-max-listpack-value",
    formerName: "hash-max-ziplist-value",
    level: LEVEL_0_1,
    values: ANY_BYTES,
    default: LIMITS.hashPackedValueBytesMax,
    about: "Maximum length of a field or value in a hash that uses the compact encoding.",
  },
  setIntegersMax: {
    name: "set-max-intset-entries",
    level: LEVEL_0_1,
    values: { kind: "count" },
    default: LIMITS.setIntegersMax,
    about: "Maximum number of members in a set of integers that is stored as a sorted array.",
  },
  setPackedEntriesMax: {
    name: "set-max-listpack-entries",
    level: LEVEL_0_2,
    values: { kind: "count" },
    default: LIMITS.setPackedEntriesMax,
    about: "Maximum number of members in a set that uses the compact encoding.",
  },
  setPackedValueBytesMax: {
    name: "set-max-listpack-value",
    level: LEVEL_0_2,
    values: ANY_BYTES,
    default: LIMITS.setPackedValueBytesMax,
    about: "Maximum length of a member in a set that uses the compact encoding.",
  },
  sortedSetPackedEntriesMax: {
    name: "zset-max-listpack-entries",
    formerName: "zset-max-ziplist-entries",
    level: LEVEL_0_1,
    values: { kind: "count" },
    default: LIMITS.sortedSetPackedEntriesMax,
    about: "Maximum number of members in a sorted set that uses the compact encoding.",
  },
  sortedSetPackedValueBytesMax: {
    name: "zset-max-listpack-value",
    formerName: "zset-max-ziplist-value",
    level: LEVEL_0_1,
    values: ANY_BYTES,
    default: LIMITS.sortedSetPackedValueBytesMax,
    about: "Maximum length of a member in a sorted set that uses the compact encoding.",
  },
  listPackedSize: {
    name: "list-max-listpack-size",
    formerName: "list-max-ziplist-size",
    level: LEVEL_0_1,
    values: { kind: "integer", min: -INT_MAX - 1, max: INT_MAX },
    default: LIMITS.listPackedSize,
    about:
      "Page size of a large list: -1 to -5 mean about 1, 2, 4, 8 and 16 KiB. Element counts are " +
      "accepted, as in Redis, and mean 2 KiB.",
  },
  listCompressDepth: {
    name: "list-compress-depth",
    level: LEVEL_0_1,
    values: { kind: "integer", min: 0, max: INT_MAX },
    default: 0,
    about: "Accepted for compatibility with Redis tools. Lists are not compressed.",
  },
  streamNodeBytesMax: {
    name: "stream-node-max-bytes",
    level: LEVEL_0_1,
    values: ANY_BYTES,
    default: LIMITS.streamNodeBytesMax,
    about: "Maximum size of each node of a stream, in bytes. 0 means no limit.",
  },
  streamNodeEntriesMax: {
    name: "stream-node-max-entries",
    level: LEVEL_0_1,
    values: { kind: "count" },
    default: LIMITS.streamNodeEntriesMax,
    about: "Maximum number of entries in each node of a stream. 0 means no limit.",
  },
  hllSparseBytesMax: {
    name: "hll-sparse-max-bytes",
    level: LEVEL_0_1,
    values: ANY_BYTES,
    default: LIMITS.hllSparseBytesMax,
    about: "Maximum size of a HyperLogLog that uses the sparse encoding, in bytes.",
  },
  maxMemoryPolicy: {
    name: "maxmemory-policy",
    level: LEVEL_0_1,
    values: { kind: "choice", words: EVICTION_POLICIES },
    default: "noeviction",
    about:
      "Which keys are evicted when `maxmemory` is reached. With noeviction, none are, and " +
      "writes that need memory fail with OOM. The allkeys policies can evict any key; the " +
      "volatile policies evict only keys with an expiry. Among those, lru picks the least " +
      "recently used, lfu the least frequently used, ttl the one that expires first, and random " +
      "any key. All members evict the same keys.",
  },
  maxDiskBytes: {
    name: "maxdisk",
    level: LEVEL_0_3,
    values: ANY_BYTES,
    default: 0,
    about:
      "Maximum total size of the values that are kept on disk instead of in memory. When the " +
      "data nears `maxmemory`, the least recently used values move there. Keys are evicted or " +
      "writes refused only once this quota is reached too. 0 moves no further values.",
  },
  debugSpillBytes: {
    name: "debug-spill-bytes",
    level: LEVEL_0_3,
    values: ANY_BYTES,
    default: 0,
    about:
      "For tests. Every write moves its values of at least this size to disk at once, " +
      "regardless of `maxmemory` and `maxdisk`, and no cold value is cached. 0 turns this off.",
  },
  defaultReadConsistency: {
    name: "default-read-consistency",
    level: LEVEL_0_3,
    values: { kind: "choice", words: DEFAULT_CONSISTENCY_LEVELS },
    default: "lease",
    whenAbsent: "session",
    about:
      "Read consistency of every node that does not set `read-consistency`. A change applies to all " +
      "shards and to open connections.",
  },
  isolatedShards: {
    name: "acl-isolated-shards",
    level: LEVEL_0_3,
    values: { kind: "choice", words: ISOLATION_RULES, aliases: { refuse: "majority" } },
    default: "majority",
    whenAbsent: "unset",
    about:
      "What a shard does while it cannot reach a majority of the shards. majority: it stops " +
      "serving after `acl-max-staleness-ms`. serve: it keeps serving with the users that it last " +
      "knew, so a deleted user keeps access there, and changes of users reply INCOMPLETE.",
  },
  searchDialect: {
    name: "search-default-dialect",
    level: LEVEL_0_3,
    values: { kind: "integer", min: 1, max: 4 },
    default: 1,
    about: "Dialect of a search query that has no `DIALECT` option, from 1 to 4.",
  },
  scriptStepsMax: {
    name: "lua-step-limit",
    level: LEVEL_0_1,
    values: { kind: "integer", min: 1000, max: UNLIMITED },
    default: SCRIPT_STEPS_MAX,
    about: "No longer a setting. It limits the steps of scripts only below feature level 12.",
  },
  workMsMax: {
    name: "request-work-limit",
    level: LEVEL_0_3,
    values: { kind: "integer", min: 1, max: UNLIMITED },
    default: WORK_MS_MAX,
    about:
      "Maximum work of one command, transaction or script, in milliseconds of a slow CPU core. " +
      "The work is estimated, not timed, so all nodes reach the same verdict. A command above " +
      "the limit is refused before it changes anything. A transaction or script that reaches it " +
      "is stopped, and its changes are undone.",
  },
  busyReplyThresholdMs: {
    name: "busy-reply-threshold",
    formerName: "lua-time-limit",
    level: LEVEL_0_2,
    values: { kind: "integer", min: -INT_MAX - 1, max: UNLIMITED },
    default: WORK_MS_MAX,
    about:
      "A value above the default raises the work limit to that many milliseconds, unless " +
      "`request-work-limit` is higher. Other values have no effect: clients wait for a running " +
      "script and never get BUSY.",
  },
  requestMemoryBytesMax: {
    name: "request-memory-limit",
    level: LEVEL_0_2,
    values: { kind: "bytes", min: 1024 * 1024, max: UNLIMITED },
    default: 384 * 1024 * 1024,
    about:
      "Maximum temporary memory of one command or script. A script's garbage does not count. A " +
      "request gets less when the data is close to `maxmemory`. Keep it below three quarters of " +
      "the JavaScript heap limit, which is half of a container's memory limit.",
  },
  replicatesJson: {
    name: "repl-json",
    level: LEVEL_0_4,
    values: { kind: "choice", words: ["no", "yes"] },
    default: "no",
    about:
      "Whether Redis replicas receive JSON documents. Set it only if all of them have a JSON " +
      "module, because a server without one exits when its copy has a document. A change makes " +
      "them take a new copy.",
  },
  allowsIncompleteReplicas: {
    name: "repl-allow-incomplete",
    level: LEVEL_0_5,
    values: { kind: "choice", words: ["no", "yes"] },
    default: "no",
    about:
      "Whether a Redis replica may follow the cluster without the data that it cannot store, such " +
      "as Bloom filters. With `no`, such a replica is refused or disconnected. A change makes all " +
      "replicas take a new copy.",
  },
  isReadOnly: {
    name: "read-only",
    level: LEVEL_0_5,
    values: { kind: "choice", words: ["no", "yes"] },
    default: "no",
    about:
      "Whether write commands, and scripts that may write, fail with READONLY. Keys still expire. " +
      "`ferrite import` sets it on the cluster that a cutover has replaced.",
  },
  idempotencySeconds: {
    name: "stream-idmp-duration",
    level: LEVEL_0_5,
    values: { kind: "integer", min: 1, max: 86_400 },
    default: LIMITS.idempotencySeconds,
    about:
      "Seconds for which a new stream remembers an idempotent ID. `XCFGSET` changes one stream.",
  },
  idempotentIdsMax: {
    name: "stream-idmp-maxsize",
    level: LEVEL_0_5,
    values: { kind: "integer", min: 1, max: 10_000 },
    default: LIMITS.idempotentIdsMax,
    about: "How many idempotent IDs of each producer a new stream remembers.",
  },
  memoryQuotas: {
    name: "memory-quota",
    level: LEVEL_0_5,
    values: { kind: "quotas" },
    default: "",
    about:
      "Limits the memory of the keys with a prefix or in a database, such as `shop:* 1gb` or " +
      "`db1 256mb allkeys-lru`. Without a policy, writes to a full quota fail with OOM. A file may have " +
      "several lines, and `CONFIG SET` replaces the whole list.",
  },
};
