/**
 * The rules of apply that have changed between releases. Clients write only from `RELEASED_LEVEL` on, so the
 * rules of lower levels matter only while an old log is replayed. Those of `RELEASED_LEVEL` also hold during a rolling upgrade.
 * A rule belongs here only if an old log would otherwise store other data. That includes every reply that a script can see,
 * because the script can store it.
 *
 * Two more parts serve replay: a script finds no command whose `needsLevel` is above the level of its entry, and
 * `state-machine/scripts/legacy-charges.ts` has the costs of scripts without a budget.
 */
import {
  FEATURE_LEVEL_MAX,
  LEVEL_0_1,
  LEVEL_0_2,
  LEVEL_0_3,
  LEVEL_0_4,
  LEVEL_0_5,
  LEVEL_FIRST_RELEASE,
} from "../feature-level.ts";

/** Whether a rule holds for entries at this feature level. */
type Rule = (level: number) => boolean;

/** A rule for commands, which pass `context.featureLevel`. A read outside a script has no level, and follows the newest rules. */
type ReplyRule = (level: number | undefined) => boolean;

/** No release wrote the levels between those of the first release and of 0.1.0, so their rules are gone. */
export const canReplay: Rule = (level) => level <= LEVEL_FIRST_RELEASE || level >= LEVEL_0_1;

/** A membership change that was requested before the cluster's first raise was refused. */
export const changesMembers: Rule = (level) => level >= LEVEL_FIRST_RELEASE;

// Since release 0.1.0.

/** Before, `denyoom` commands ran although the keyspace was full. */
export const refusesFullKeyspace: Rule = (level) => level >= LEVEL_0_1;

/** Changes of keys are counted, and strings that were changed in place are marked. Both are part of the state hash. */
export const tracksChanges: Rule = (level) => level >= LEVEL_0_1;

/** Before, COPY failed for any database but 0. */
export const hasDatabases: Rule = (level) => level >= LEVEL_0_1;

// Since release 0.2.0.

/** Requests have a budget of work and memory. Before, only scripts were limited, by their steps. */
export const hasBudget: Rule = (level) => level >= LEVEL_0_2;

/**
 * The syntax that release 0.2.0 added to existing commands, such as SET IFEQ, BITOP DIFF, blocking pops in scripts and
 * RESTORE of JSON. Before, such a command failed and changed nothing.
 */
export const hasRedis8Options: Rule = (level) => level >= LEVEL_0_2;

/** A consumer group's `entries-read` and `lag` account for entries that were deleted before the group read them. */
export const countsSkippedEntries: ReplyRule = (level = FEATURE_LEVEL_MAX) => level >= LEVEL_0_2;

/** FLUSHDB ASYNC frees its keys later, which decides when memory is available again. */
export const flushesLazily: Rule = (level) => level >= LEVEL_0_2;

// Since release 0.3.0.

/** `request-work-limit` limits the work. Before, every positive `busy-reply-threshold` did. */
export const hasWorkLimitSetting: Rule = (level) => level >= LEVEL_0_3;

/** Before, the first script of a process was charged for declaring KEYS and ARGV, so a limit stopped it earlier. */
export const chargesScriptsEqually: Rule = (level) => level >= LEVEL_0_3;

/** An edit of JSON arrays reaches the nested arrays that it has moved. */
export const followsMovedArrays: Rule = (level) => level >= LEVEL_0_3;

/** Errors name a trailing comma or a byte order mark in a JSON text. */
export const explainsJsonErrors: ReplyRule = (level = FEATURE_LEVEL_MAX) => level >= LEVEL_0_3;

/** The state of a shard has epochs, the status of groups, repairs and a copy of the shared settings. */
export const hasShardRepair: Rule = (level) => level >= LEVEL_0_3;

/** A move of slots sends large values in chunks, and each of its entries frees a bounded number of pages. */
export const movesInChunks: Rule = (level) => level >= LEVEL_0_3;

// Since release 0.4.0.

/** A JSON command parses and is charged for only the part of a document that its path leads into. */
export const parsesJsonParts: Rule = (level) => level >= LEVEL_0_4;

/** A script or transaction that is stopped changes nothing, so it can also wait for a cold value and run again. */
export const rollsBack: Rule = (level) => level >= LEVEL_0_4;

/** A script's garbage does not count towards its memory limit. */
export const refundsGarbage: Rule = (level) => level >= LEVEL_0_4;

/** A function fails if it changes a variable of its library. Before, the change was forgotten after the call. */
export const refusesLibraryChanges: Rule = (level) => level >= LEVEL_0_4;

/** PUBLISH in a script returns the replicated subscriber counts. Before, the record had those of the client's node. */
export const replicatesSubscribers: Rule = (level) => level >= LEVEL_0_4;

/** The options HSETEX NX and XX, AGGREGATE COUNT and GEOSEARCH BYPOLYGON. Before, they were syntax errors. */
export const hasRedis88Options: ReplyRule = (level = FEATURE_LEVEL_MAX) => level >= LEVEL_0_4;

/** DUMP writes the idempotent IDs of a stream, and RESTORE reads the payloads of Redis 8.8 and Valkey 9. */
export const hasRedis88Payloads: ReplyRule = (level = FEATURE_LEVEL_MAX) => level >= LEVEL_0_4;

/** The highest delivery count of a stream entry stays. Before, it wrapped around. */
export const keepsFatalCount: Rule = (level) => level >= LEVEL_0_4;

/** A geo search that stores nothing is charged once it has found its cells, and not in advance. */
export const chargesGeoSearchLate: Rule = (level) => level >= LEVEL_0_4;

/** FT.DROPINDEX DD keeps the keys that could not be indexed. */
export const keepsUnindexedKeys: Rule = (level) => level >= LEVEL_0_4;

/** Every hash with expiring fields is in the index of deadlines. Before, RESTORE could leave one out. */
export const listsExpiringHashes: Rule = (level) => level >= LEVEL_0_4;

/** Pages of collections move to disk, and RENAME and MOVE leave a cold value there. */
export const hasColdPages: Rule = (level) => level >= LEVEL_0_4;

/** The entry that raises a cluster to these levels replaces the former default, `session`. */
export const defaultsToLeaseReads: Rule = (level) => level >= LEVEL_0_4;

/** The shards share all cluster-wide settings, and serve only while they reach a majority of the shards. */
export const sharesAllSettings: Rule = (level) => level >= LEVEL_0_4;

/** A flush of the first shard keeps the search indexes, as on the other shards. */
export const keepsSharedIndexes: Rule = (level) => level >= LEVEL_0_4;

/** A shard that gets slots without a move skips the fencing tokens that their former owner may have issued. */
export const skipsLostTokens: Rule = (level) => level >= LEVEL_0_4;

/**
 * The texts of Redis 8.8 for ACL denials, huge timeouts, misplaced options of ZRANK and SCAN, `redis.log`, `redis.set_repl`
 * and HELP. Before, they were those of Redis 7.0.
 */
export const hasRedis88Texts: ReplyRule = (level = FEATURE_LEVEL_MAX) => level >= LEVEL_0_4;

// Since release 0.5.0.

/** Each request that calls TIME in a script gets its own microsecond. Before, TIME had the whole milliseconds of the batch. */
export const hasRequestTimes: Rule = (level) => level >= LEVEL_0_5;

/** UNLOCK returns 0 if the lock is not held. Before, it returned 1. */
export const reportsLostLocks: Rule = (level) => level >= LEVEL_0_5;

/** A renewal of the replication stream can ask the replicas for their offsets. Before, it always sent PING. */
export const asksForOffsets: Rule = (level) => level >= LEVEL_0_5;

/** Every node delivers the messages of a script or transaction while it applies it. Before, the client's node sent them to the others. */
export const deliversInApply: Rule = (level) => level >= LEVEL_0_5;

/** The channels that do not fit into the subscriber table are counted by a hash of their name. Before, they were left out. */
export const countsAllChannels: Rule = (level) => level >= LEVEL_0_5;

/** One entry holds all cluster-wide pairs of a CONFIG SET, and `maxmemory` is one of them. Before, it was a setting of each node. */
export const configuresAtOnce: Rule = (level) => level >= LEVEL_0_5;

/** DUMP and RESTORE handle the probabilistic types. Before, both refused them. */
export const dumpsSketches: ReplyRule = (level = FEATURE_LEVEL_MAX) => level >= LEVEL_0_5;

/** The replication stream also has the writes that Redis cannot store, and no effect that a replica decides by its own clock. */
export const hasCompleteFeed: Rule = (level) => level >= LEVEL_0_5;

/** An imported stream keeps its idempotent IDs. Before, they expired at once. */
export const importsIdempotentIds: Rule = (level) => level >= LEVEL_0_5;

/** A restored first shard takes the newer shared state of the other shards. Before, they all returned to that of its backup. */
export const inheritsSharedState: Rule = (level) => level >= LEVEL_0_5;

/** While an import runs, the changes of consumer groups are stamped, for its conditions. Before, they never were. */
export const hasConditionalImports: Rule = (level) => level >= LEVEL_0_5;

/** An expiry of 16 digits is stored as given. Before, it became the latest possible time. */
export const keepsLongExpiries: ReplyRule = (level = FEATURE_LEVEL_MAX) => level >= LEVEL_0_5;

/** Users have the rules `work-limit` and `work-per-sec`, and a request that exhausts its work lowers the limit of its successors in the entry. */
export const hasWorkRules: Rule = (level) => level >= LEVEL_0_5;

/** SCAN, KEYS and RANDOMKEY return only the keys that match a pattern of the user. */
export const listsOwnKeys: ReplyRule = (level = FEATURE_LEVEL_MAX) => level >= LEVEL_0_5;

/** A function library belongs to the user who loaded it. */
export const hasLibraryOwners: Rule = (level) => level >= LEVEL_0_5;

/** A write is charged for the deadlines of expiring fields, and for the names that it handles once per element. */
export const chargesNames: Rule = (level) => level >= LEVEL_0_5;

/** FERRITE.IMPORT is administrative, and an import keeps only the expired keys that it has written. Before, it kept all. */
export const confinesImports: Rule = (level) => level >= LEVEL_0_5;

/** The options, payloads and fields of INFO that Redis 8.10 and 8.12 have added exist. */
export const hasRedis812: ReplyRule = (level = FEATURE_LEVEL_MAX) => level >= LEVEL_0_5;

// Until release 0.3.0.

/** A script is stopped after the steps of the former setting `lua-step-limit`. */
export const obeysStepLimit: Rule = (level) => level < LEVEL_0_4;

/**
 * Commands that accept more numbers of arguments since a release. A script gets the error for a wrong number before any other, so
 * this includes commands that scripts may not call.
 */
const FORMER_ARITIES: ReadonlyMap<string, { readonly before: number; readonly arity: number }> =
  new Map([
    ["command|getkeys", { before: LEVEL_0_4, arity: -4 }],
    ["command|getkeysandflags", { before: LEVEL_0_4, arity: -4 }],
    ["ferrite.backup|stored", { before: LEVEL_0_4, arity: 3 }],
  ]);

/** The arity that scripts see at this feature level. */
export function arityAt(
  level: number,
  command: { readonly name: string; readonly arity: number },
): number {
  const former = FORMER_ARITIES.get(command.name);
  return former !== undefined && level < former.before ? former.arity : command.arity;
}
