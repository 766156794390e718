/**
 * The types that define a command. The specification is data, which COMMAND, key extraction and the ACL read; `run` is
 * the behaviour. Commands are declared with `builders.ts` and collected in `server/commands/all-commands.ts`.
 */
import type { User } from "@ferrite/acl";
import type { OlderRedis } from "../replay/older-redis.ts";
import type { KeyspaceApi } from "@ferrite/storage";
import type { Argv } from "../resp/argv.ts";
import type { Reply } from "../resp/reply.ts";
import type { SlotOwnership } from "../shards/shard-state.ts";
import type { AgreedSettings } from "./agreed-settings.ts";
import type { Computations } from "./computations.ts";
import type { KeyEvent } from "./key-event.ts";
import type { AudienceView, Publication, SubscribersView } from "./views/pubsub-view.ts";
import type { ScriptRequester, ScriptOutlet, ScriptsView } from "./views/scripts-view.ts";
import type { SecretsOf } from "./secret-arguments.ts";
import type { DocumentSearchView, SearchReader } from "./views/document-search-view.ts";
import type { ElementSearchView } from "./views/element-search-view.ts";
import type { EffectsView } from "./views/feed-view.ts";
import type { WaitQueues } from "./wait-queues.ts";
import type { BudgetView, Cost } from "./views/budget-view.ts";
import type { SearchIndexes } from "./search-indexes.ts";
import type { UnnamedKeysView } from "./views/unnamed-keys-view.ts";

/** Redis' command flags, as COMMAND INFO prints them. */
export type CommandFlag =
  | "write"
  | "readonly"
  | "denyoom"
  | "admin"
  | "pubsub"
  | "noscript"
  | "blocking"
  | "loading"
  | "stale"
  | "skip_monitor"
  | "skip_slowlog"
  | "asking"
  | "fast"
  | "no_auth"
  | "no_mandatory_keys"
  | "no_multi"
  | "movablekeys"
  | "allow_busy"
  | "no_async_loading";

/** In the order in which ACL CAT and COMMAND INFO list them. */
export const ACL_CATEGORIES = [
  "keyspace",
  "read",
  "write",
  "set",
  "sortedset",
  "list",
  "hash",
  "string",
  "bitmap",
  "hyperloglog",
  "geo",
  "stream",
  "pubsub",
  "admin",
  "fast",
  "slow",
  "blocking",
  "dangerous",
  "connection",
  "transaction",
  "scripting",
  "json",
  "search",
  "bloom",
  "cuckoo",
  "cms",
  "topk",
  "tdigest",
] as const;

export type AclCategory = (typeof ACL_CATEGORIES)[number];

/** How a command accesses a key. */
export type KeyFlag =
  | "RO"
  | "RW"
  | "OW"
  | "RM"
  | "access"
  | "update"
  | "insert"
  | "delete"
  | "not_key"
  | "incomplete"
  | "variable_flags";

/** A Redis 7 key specification: which arguments are keys, and how they are accessed. */
export interface KeySpec {
  readonly flags: readonly KeyFlag[];
  readonly notes?: string;
  readonly beginSearch:
    | { readonly kind: "index"; readonly index: number }
    | { readonly kind: "keyword"; readonly keyword: string; readonly startFrom: number }
    | { readonly kind: "unknown" };
  readonly findKeys:
    | {
        readonly kind: "range";
        readonly lastKey: number;
        readonly keyStep: number;
        readonly limit: number;
      }
    | {
        readonly kind: "keynum";
        readonly keyNumberIndex: number;
        readonly firstKey: number;
        readonly keyStep: number;
      }
    | { readonly kind: "unknown" };
}

/** A key among the arguments of a request. */
export interface KeyReference {
  readonly index: number;
  readonly flags: readonly KeyFlag[];
}

/** An argument, as COMMAND DOCS describes it. */
export interface CommandArgument {
  readonly name: string;
  readonly type:
    | "string"
    | "integer"
    | "double"
    | "key"
    | "pattern"
    | "unix-time"
    | "pure-token"
    | "oneof"
    | "block";
  /** The name that help texts show, if it differs. */
  readonly displayText?: string;
  readonly keySpecIndex?: number;
  readonly token?: string;
  readonly summary?: string;
  readonly since?: string;
  readonly deprecatedSince?: string;
  readonly flags?: readonly ("optional" | "multiple" | "multiple_token")[];
  readonly arguments?: readonly CommandArgument[];
  readonly value?: string;
}

export type CommandGroup =
  | "generic"
  | "string"
  | "bitmap"
  | "hyperloglog"
  | "hash"
  | "list"
  | "set"
  | "sorted-set"
  | "stream"
  | "geo"
  | "probabilistic"
  | "vector-set"
  | "json"
  | "search"
  | "connection"
  | "server"
  | "cluster"
  | "transactions"
  | "pubsub"
  | "scripting"
  | "ferrite";

export interface CommandFacts {
  /** Lower case. */
  readonly name: string;
  readonly summary: string;
  /** How and why the command differs from Redis. Absent if users notice no difference. */
  readonly differs?: string;
  readonly complexity: string;
  readonly since: string;
  readonly group: CommandGroup;
  /** The number of arguments, including the command name. As in Redis, -N means at least N. */
  readonly arity: number;
  readonly flags: readonly CommandFlag[];
  readonly categories: readonly AclCategory[];
  readonly keySpecs: readonly KeySpec[];
  /** The command may read any key, without naming it. */
  readonly readsAllKeys?: true;
  /**
   * Returns the mask of databases that a request uses, given the bit of the selected one. Absent if it uses only that
   * one.
   */
  readonly databasesOf?: (argv: Argv, selected: number) => number;
  /** The name of another command whose ACL rules decide whether this one may run. */
  readonly authorizedAs?: string;
  /**
   * The command changes no key, but Redis replicates it. Read-only scripts cannot call it, and CLIENT PAUSE WRITE
   * delays it.
   */
  readonly mayReplicate?: true;
  /** The reply depends on the nodes' records of key accesses (OBJECT IDLETIME and FREQ). Scripts must be deterministic, so they cannot call the command. */
  readonly isNodeSpecific?: true;
  /**
   * A call is not audited although the command is in @admin or @dangerous. It has more detailed audit events of its own, continues
   * an audited request, or is polled by monitoring tools.
   */
  readonly skipsAudit?: true;
  readonly arguments: readonly CommandArgument[];
  /** [version, what changed] */
  readonly history?: readonly (readonly [string, string])[];
  readonly tips?: readonly string[];
  /**
   * The lowest feature level of the cluster (engine/feature-level.ts) at which the command may run. A new command needs a level above
   * `RELEASED_LEVEL`, so that it never reaches a member that does not know it. The commands of release 0.1.0 have none.
   */
  readonly needsLevel?: number;
  /** Like `needsLevel`, but only for calls from scripts. */
  readonly scriptsNeedLevel?: number;
  readonly docFlags?: readonly ("deprecated" | "syscmd")[];
  readonly deprecatedSince?: string;
  readonly replacedBy?: string;
  /** For a key specification with "variable_flags": returns the flags for this request. */
  readonly keyFlagsOf?: (argv: Argv) => readonly KeyFlag[];
  /** The arguments that name channels to subscribe or publish to. A negative `last` counts from the end. */
  readonly channels?: {
    readonly first: number;
    readonly last: number;
    /** The arguments are patterns, which an ACL rule must allow literally. */
    readonly arePatterns: boolean;
  };
  /** Returns keys that the key specifications cannot locate. */
  readonly furtherKeysOf?: (argv: Argv) => readonly KeyReference[];
  /** Selects the arguments that must be redacted. */
  readonly secretsOf?: SecretsOf;
  /**
   * If the request reads keys that no argument names, returns the error for users who may not read all keys. Otherwise
   * returns null.
   */
  readonly unnamedKeysOf?: (argv: Argv) => string | null;
}

/** The counters behind INFO's `keyspace_hits` and `keyspace_misses`. They are local to a node, and never replicated. */
export interface LookupCounters {
  hits: number;
  misses: number;
  /** Called when the key `buffer[start, end)` does not exist. */
  missed?(buffer: Uint8Array, start: number, end: number, database: number): void;
}

/** The context of reads and writes. The object is reused, so a command must keep nothing from it after the call. */
export interface KeyContext {
  /** Set only while a record of an earlier release is applied. */
  readonly olderRedis?: OlderRedis | undefined;
  readonly argv: Argv;
  readonly reply: Reply;
  readonly keyspace: KeyspaceApi;
  /** In a write: the entry's time, equal on every node. In a read: this node's view of the leader's clock. */
  readonly nowMs: number;
  /** The request's own time, which is later than that of every write before it. Only scripts read it, with TIME. */
  nowMicroseconds(): number;
  /** In a write: pseudo-random in [0, 1), seeded by the entry, equal on every node. */
  random(): number;
  /** Set by CLIENT NO-TOUCH: reads do not count as key accesses for eviction. */
  readonly skipsTouch?: boolean;
  /** Counts the lookups of reads; absent if they are not counted. */
  readonly lookups?: LookupCounters | undefined;
  /** The wait queue for blocking commands; absent if the command may not block. */
  readonly line?: WaitQueues | undefined;
  /**
   * The caller is a script, whose writes may depend on the reply. Members that run older versions must get the same
   * result, so a read must reply exactly as the release that introduced the cluster's `featureLevel` did.
   */
  readonly isInScript?: boolean;
  /**
   * The cluster's feature level (engine/feature-level.ts), in writes and scripts. A command must reject what older
   * members would reject.
   */
  readonly featureLevel?: number;
  /** The request's limits on work and memory. Absent for writes that release 0.1.0 logged. */
  readonly budget?: BudgetView | undefined;
  /** The nearest-neighbour index, for reads that declare `searches`; absent in writes and scripts. */
  readonly elements?: ElementSearchView | undefined;
  /** The definitions of the FT indexes. Only writes change them. */
  readonly searchIndexes: SearchIndexes;
  /** The contents of the FT indexes; absent in writes and scripts. */
  readonly documents?: DocumentSearchView | undefined;
  readonly reader?: SearchReader | undefined;
  /** The setting `search-default-dialect`; absent in writes and scripts. */
  readonly searchDialect?: number | undefined;
  /** Absent if a node runs the command for itself. */
  readonly user?: User | undefined;
  /** Which keys belong to this shard. */
  readonly slots?: SlotOwnership | undefined;
}

/**
 * The context of writes. A write must report the keys that it changes, because WATCH, client tracking, blocked clients
 * and keyspace notifications depend on it.
 */
export interface WriteContext extends KeyContext {
  readonly featureLevel: number;
  /** The requesting user, whose ACL rules apply to a script's commands. */
  readonly userId: number;
  /** The receiving node was at `maxmemory` and had nothing to evict. Set only for scripts. */
  readonly lacksMemory: boolean;
  /**
   * Set if the command comes from the replication stream of another server, which may use forms that clients cannot. It is the time of
   * the entry, which `nowMs` may then precede.
   */
  readonly importedAtMs?: number | undefined;
  /** See `CommandTable.renames`. */
  readonly renames?: string;
  /** Null in a script that runs as a read, outside the log. */
  readonly audience?: AudienceView | null;
  /** The stream for Redis replicas, while there is one. */
  readonly effects?: EffectsView | null;
  readonly scripts: ScriptsView;
  readonly computations: Computations;
  /** Only for a command without key specifications, and absent in scripts. */
  readonly unnamedKeys?: UnnamedKeysView | undefined;
  /** Receives a script's output other than its reply. Null on nodes that do not deliver that output. */
  readonly outlet: ScriptOutlet | null;
  /** The sequence number of the latest key change. It increases across all keys and is never reset. */
  readonly changeNumber: number;
  /** Collects the hash fields of the next change, as byte strings. It is set only while a subscriber wants them. */
  readonly changedElements?: string[] | null;
  /** Reports that the key at argument `index` was modified or deleted. `event` is the Redis event name, such as "lpush". */
  changed(index: number, kind: KeyEvent, event: string): void;
  /** Emits a keyspace event for the key at argument `index`, which WATCH and tracking do not count as a change. */
  happened(index: number, kind: KeyEvent, event: string): void;
  /** Call this before a database is flushed or swapped; null means all databases. */
  allWillChange(database: number | null, swappedWith?: number): void;
  /** Reports that a database was flushed; null means all databases. */
  allChanged(database: number | null): void;
  /** Reports that two databases were swapped. */
  exchanged(first: number, second: number): void;
}

/**
 * The hooks of a blocking write. The client joins the wait queue at the log position where `run` found nothing
 * (`WaitQueues.join`).
 */
export interface WaitingWrite {
  /**
   * Returns the timeout, or Infinity for none. Returns null if the request does not block or is malformed, which `run`
   * reports.
   */
  timeoutMsOf(argv: Argv, featureLevel?: number): number | null;
  /**
   * Returns how many elements the key at argument `index` offers, which must be the same for all waiters of a queue.
   * Counting may stop at `enough`. Infinity serves all waiters, for example with an error.
   */
  stock(context: WriteContext, index: number, enough: number): number;
  /** Returns how many elements this request takes; the default is one. All commands of a queue must share this function. */
  portionOf?(argv: Argv): number;
  /** Serves this request from the key at argument `index`, which has elements for it. */
  serve(context: WriteContext, index: number): void;
  /**
   * Returns the command that puts back elements whose client disconnected before it received them. `taken` holds the
   * strings of the reply.
   */
  giveBack?(argv: Argv, taken: readonly string[]): readonly string[];
}

/** The request that a blocking read retries when `key` changes. */
export interface AwaitedRead {
  /** A byte string. */
  readonly key: string;
  /** Encoded as RESP, and restricted to this key. */
  readonly request: Buffer;
}

/** The hooks of a blocking read. */
export interface WaitingRead {
  /** See `WaitingWrite.timeoutMsOf`. */
  timeoutMsOf(argv: Argv, featureLevel?: number): number | null;
  /** Returns the keys to wait for, after the request has found nothing. */
  awaited(context: KeyContext): readonly AwaitedRead[];
  /** Runs the `request` of an `AwaitedRead`. Returns false if there is still no data. */
  serve(context: KeyContext): boolean;
}

export interface GrowthToLength {
  lengthOf(argv: Argv): number;
}

/** A command that runs in apply on every node. It must be deterministic, and use nothing but its context. */
export interface WriteCommand extends CommandFacts {
  readonly kind: "write";
  readonly cost: Cost;
  run(context: WriteContext): void;
  readonly waits?: WaitingWrite;
  /**
   * Set if the command can store far more than the size of its request (server/redis/dispatch/pipeline-queues.ts):
   * - `byCopies`: as much as the keys that it reads.
   * - `anyhow`: any amount.
   * - `whenNew`: any amount, if the key at argument 1 is new.
   * - `asScriptsBefore`: as much as the connection's recent scripts stored.
   * - `lengthOf`: enough to grow the key at argument 1 to about this length, which is NaN for a malformed request.
   */
  readonly grows?: "byCopies" | "anyhow" | "whenNew" | "asScriptsBefore" | GrowthToLength;
  /** If this request changes nothing and needs no log entry, returns how to run it as a read. Otherwise returns null. */
  readonly asRead?: (argv: Argv, asker: ScriptRequester) => ReadRun | null;
}

export type ReadRun = Pick<ReadCommand, "cost" | "run">;

/** A command that runs against the state of the client's node, and changes nothing. */
export interface ReadCommand extends CommandFacts {
  readonly kind: "read";
  readonly cost: Cost;
  run(context: KeyContext): void;
  readonly waits?: WaitingRead;
  /** The read may wait for an index. It runs after all earlier requests have their replies, and may run twice. */
  readonly searches?: true;
  readonly acrossShards?: GatheredRead;
}

/** How a read of the whole keyspace runs across shards: one or two rounds of scatter (`part`) and gather (`merge`). */
export interface GatheredRead {
  /**
   * Runs on each shard and returns a MessagePack value. Returns undefined after an error reply, or while it waits for
   * an index. `given` is undefined in the first round.
   */
  part(context: KeyContext, given?: unknown): unknown;
  /**
   * Writes the reply on the client's node and returns undefined. After the first round, it may instead return a MessagePack value,
   * which every shard is then given in a second and last round.
   */
  merge(context: KeyContext, parts: readonly unknown[]): unknown;
}

/**
 * A command that acts on the connection or server, such as PING, CLIENT or INFO. The server declares these commands and their
 * contexts (server/commands/edge-command.ts), so no lower layer can run one.
 */
export type EdgeCommand = PromptCommand | LaterCommand;

/** An edge command that never blocks its connection. */
export interface PromptCommand<Context = never> extends CommandFacts {
  readonly kind: "edge";
  readonly answersLater?: undefined;
  /** The command reads replicated state, so like a read it waits until this node is up to date (`needsConfirmation`). */
  readonly isConfirmed?: true;
  readonly run: (context: Context) => void;
  /**
   * The implementation for scripts, which must be deterministic and so cannot use the connection or node. If absent,
   * scripts cannot call the command.
   */
  readonly runInScript?: (context: ScriptContext) => void;
}

/** The context of a command that a script calls. */
export interface ScriptContext extends WriteContext {
  readonly subscribers: SubscribersView;
  /** Has every node deliver a message when the request commits. */
  published(publication: Publication): void;
  readonly settings: AgreedSettings;
  readonly isReadOnly: boolean;
}

/** An edge command that may block its connection until it has replied. */
export interface LaterCommand<Context = never> extends CommandFacts {
  readonly kind: "edge";
  /** Whether a request may block even if `answersNow` is set. Transactions reject such requests. */
  readonly answersLater: boolean | ((argv: Argv) => boolean);
  readonly run: (context: Context) => void;
  readonly runInScript?: undefined;
}

/** MULTI, EXEC and DISCARD. They control other requests, so the server's transaction code implements them. */
export interface TransactionCommand extends CommandFacts {
  readonly kind: "transaction";
}

/**
 * A command such as CLIENT or CONFIG, whose second word selects a subcommand. Subcommands have names like
 * "object|encoding".
 */
export interface ContainerCommand extends CommandFacts {
  readonly kind: "container";
  readonly subcommands: readonly RunnableCommand[];
  /** Runs if no subcommand is given, as for a bare COMMAND. */
  readonly bare?: EdgeCommand;
}

export type RunnableCommand = WriteCommand | ReadCommand | EdgeCommand | TransactionCommand;
export type CommandSpec = RunnableCommand | ContainerCommand;
