/**
 * What the members of a cluster may write into the log (O13). A later version that adds a kind of entry, or changes what a
 * command means inside apply, adds a level. An entry of a level stands in the log only behind the entry that raised the
 * cluster to it, and that one is proposed when every member has said that it supports the level.
 *
 *   0  entries of the first version: commands, expiry, users, anchors
 *   1  members, their changes, alarms and checks of the state
 *   2  collections and all other commands on keys that came with them, settings of the cluster, evictions
 *   3  transactions, commands that wait, scripts, probabilistic structures
 *   4  vector sets, payloads of Redis 8, databases other than 0; what is put right in the effect of earlier commands
 *   5  answers of language models with packed embeddings
 *   6  large sets, sorted sets and hashes that a command stores or restores are built a page at a time; functions that a
 *      script makes count for its memory; SORT copies only so much of what BY and GET name; rows of streams keep stems
 *   7  scripts pay for work that their steps do not show, and are told sizes of keys that are the same on all nodes
 *   8  scripts may give INFO
 *   9  t-digests of the largest numbers do not overflow; TOPK.INCRBY draws for a run of tries at once; DUMP gives no empty hash
 *  10  release 0.2.0: every request has a budget of work and memory; commands of Redis 8 and Valkey
 *  11  release 0.3.0: the cluster has a default read consistency; the work limit has its own setting
 */

/** The highest level this version understands. */
export const FEATURE_LEVEL_MAX = 11;

/** The highest level of the latest release, 0.2.0. Everything added since then needs a higher one. */
export const RELEASED_LEVEL = 10;

/** The level of the commands that run in every cluster. */
export const BASE_LEVEL = 0;

/** Members are part of the replicated state from this level on. */
export const MEMBER_WRITES_LEVEL = 1;

/** Collections, and the other commands on keys that came with them. */
export const COLLECTIONS_LEVEL = 2;

/** Transactions, blocking commands, scripts and probabilistic structures. */
export const APPLICATIONS_LEVEL = 3;

/** Vector sets, and DUMP payloads of Redis 8. */
export const VECTOR_SETS_LEVEL = 4;

/** Commands on fields of hashes that came with Redis 8. */
export const LATER_HASH_COMMANDS_LEVEL = 4;

/** Keys in other databases than 0. */
export const DATABASES_LEVEL = 4;

/** Commands that did something wrong in apply do it right from here on: before, members of the version before would come to another state. */
export const CORRECTIONS_LEVEL = 4;

/** A member of the version before would keep such an answer, and never find it. */
export const PACKED_ANSWERS_LEVEL = 5;

/** A member of the version before would keep the same members in other pages, and so have another hash of its state. */
export const BUILT_COLLECTIONS_LEVEL = 6;

/** A member of the version before would let a script go on that this one ends, and load a library that takes more. */
export const SCRIPT_MEMORY_LEVEL = 6;

/** A member of the version before would let a script go on that gives long arguments to its commands again and again. */
export const SCRIPT_ARGUMENTS_LEVEL = 6;

/** A member of the version before would store what this one refuses. */
export const SORT_COPIES_LEVEL = 6;

/** A member of the version before could not read such a row. */
export const STREAM_STEMS_LEVEL = 6;

/** A member of the version before would let a script go on for hours that this one ends. */
export const SCRIPT_WORK_LEVEL = 7;

/** A member of the version before would tell a script what a key takes in its own memory. */
export const AGREED_SIZES_LEVEL = 7;

/** A member of the version before would end such a script with an error. */
export const INFO_IN_SCRIPTS_LEVEL = 8;

/** A member of the version before would keep other means and counters. */
export const SKETCH_ARITHMETIC_LEVEL = 9;

/** A member of the version before would give a script the bytes of an empty hash. */
export const EXPIRED_HASH_DUMPS_LEVEL = 9;

/** A leader that supports this level grants read leases to followers. */
export const FOLLOWER_LEASES_LEVEL = 10;

/** Requests have a budget. A member of an earlier version would run a command that this one refuses. */
export const BUDGET_LEVEL = 10;

/** Commands, options and corrections from Redis 7.2 to 8.6 and from Valkey. */
export const REDIS_8_LEVEL = 10;

/** The JSON value type, its commands, and the definitions of search indexes. */
export const DOCUMENTS_LEVEL = 10;

/** Shards: slot ownership in the replicated state, moves of slots, and their commands. */
export const SHARDS_LEVEL = 10;

/** FERRITE.BACKUP STORED exists and can be named in ACL rules. */
export const BACKUP_STORED_LEVEL = 10;

/** The default read consistency is part of the replicated state. */
export const DEFAULT_CONSISTENCY_LEVEL = 11;

/** The work limit has its own setting. A member of release 0.2.0 would let `busy-reply-threshold` lower it. */
export const WORK_LIMIT_LEVEL = 11;

/** The first script that a process runs costs as much as later ones. In release 0.2.0 it costs a little more. */
export const FIRST_SCRIPT_LEVEL = 11;

/** Shards count epochs, move slots in parallel, and settle their ownership after one was restored. */
export const SHARD_REPAIR_LEVEL = 11;

/** A move of slots sends large values in chunks, and each of its entries frees a bounded number of pages. */
export const CHUNKED_MOVES_LEVEL = 11;

/** A shard can serve without the first shard, and its log records that the first shard has excluded it. */
export const INDEPENDENT_SHARDS_LEVEL = 11;

/** The lowest level of a cluster that this version can still be a member of. */
export const FEATURE_LEVEL_MIN = 0;
