/**
 * Feature levels, which decide what members may write to the log. A version that adds a kind of entry, or changes what
 * a command does in apply, adds a level. An entry of a level may appear only after the entry that raised the cluster to
 * it, which is proposed once every member has announced support.
 *
 *   0  commands, expiry, users, anchors
 *   1  membership changes, alarms and state checks
 *   2  collections and further key commands, cluster-wide settings, evictions
 *   3  transactions, blocking commands, scripts, probabilistic structures
 *   4  vector sets, Redis 8 payloads, databases other than 0; fixes to the effects of earlier commands
 *   5  semantic cache entries with packed embeddings
 *   6  large sets, sorted sets and hashes that a command stores or restores are built page by page; closures count towards a
 *      script's memory; SORT limits what it copies for BY and GET; stream rows store stems
 *   7  scripts are charged for work beyond their steps, and see key sizes that are equal on all nodes
 *   8  scripts may call INFO
 *   9  t-digests of huge numbers do not overflow; TOPK.INCRBY draws once for a run of attempts; DUMP returns no empty hash
 *  10  release 0.2.0: every request has a budget of work and memory; commands of Redis 8 and Valkey
 *  11  release 0.3.0: the cluster has a default read consistency; the work limit has its own setting; search ranks and stems;
 *      values move to disk
 *  12  release 0.4.0
 */

/** The highest level this version understands. */
export const FEATURE_LEVEL_MAX = 12;

/** The highest level of the latest release, 0.3.0. Everything added since then needs a higher one. */
export const RELEASED_LEVEL = 11;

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

/** The hash field commands of Redis 8. */
export const LATER_HASH_COMMANDS_LEVEL = 4;

/** Keys in databases other than 0. */
export const DATABASES_LEVEL = 4;

/** Fixes to the effects of commands in apply. Using them earlier would make older members diverge. */
export const CORRECTIONS_LEVEL = 4;

/** An older member would store a packed entry but never find it. */
export const PACKED_ANSWERS_LEVEL = 5;

/** An older member would lay out the same elements in other pages, and so compute another state hash. */
export const BUILT_COLLECTIONS_LEVEL = 6;

/** An older member would continue a script that this one aborts, and load a library that needs more memory. */
export const SCRIPT_MEMORY_LEVEL = 6;

/** An older member would continue a script that keeps passing long arguments to commands. */
export const SCRIPT_ARGUMENTS_LEVEL = 6;

/** An older member would store a result that this one refuses. */
export const SORT_COPIES_LEVEL = 6;

/** An older member could not read such a row. */
export const STREAM_STEMS_LEVEL = 6;

/** An older member would run a script for hours that this one aborts. */
export const SCRIPT_WORK_LEVEL = 7;

/** An older member would give a script its own local size of a key. */
export const AGREED_SIZES_LEVEL = 7;

/** An older member would fail such a script. */
export const INFO_IN_SCRIPTS_LEVEL = 8;

/** An older member would compute other means and counters. */
export const SKETCH_ARITHMETIC_LEVEL = 9;

/** An older member would give a script the payload of an empty hash. */
export const EXPIRED_HASH_DUMPS_LEVEL = 9;

/** A leader that supports this level grants read leases to followers. */
export const FOLLOWER_LEASES_LEVEL = 10;

/** Requests have a budget. A member of an earlier version would run a command that this one refuses. */
export const BUDGET_LEVEL = 10;

/** Commands, options and corrections from Redis 7.2 to 8.6 and from Valkey. */
export const REDIS_8_LEVEL = 10;

/** The JSON value type, its commands, and the definitions of search indexes. */
export const DOCUMENTS_LEVEL = 10;

/** Edits of arrays reach nested arrays that have moved, and errors name a byte order mark or trailing comma in JSON text. */
export const JSON_CORRECTIONS_LEVEL = 11;

/** ACL rules can name the categories of the probabilistic structures. */
export const PROBABILISTIC_CATEGORIES_LEVEL = 11;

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

/** Shards count epochs, move slots in parallel, and reconcile slot ownership after one was restored. */
export const SHARD_REPAIR_LEVEL = 11;

/** A move of slots sends large values in chunks, and each of its entries frees a bounded number of pages. */
export const CHUNKED_MOVES_LEVEL = 11;

/** A shard can serve without the first shard, and its log records that the first shard has excluded it. */
export const INDEPENDENT_SHARDS_LEVEL = 11;

/** New search indexes stem and rank, and accept more options. Indexes can be altered and have aliases. */
export const RANKED_SEARCH_LEVEL = 11;

/** The setting `maxdisk`, and the entries that move values to disk. */
export const TIERING_LEVEL = 11;

/** HOTKEYS exists and can be named in ACL rules. */
export const HOT_KEYS_LEVEL = 11;

/** Every change to apply in release 0.4.0. */
export const LEVEL_0_4 = 12;

/** The lowest level of a cluster that this version can still be a member of. */
export const FEATURE_LEVEL_MIN = 0;
