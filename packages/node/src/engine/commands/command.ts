/**
 * What a command is. Each lives in a file of its own under `commands/<family>/` and exports one `CommandSpec`;
 * `table.ts` collects them. The specification is data (COMMAND INFO, DOCS, GETKEYS and the ACL read it), `run` is
 * the behaviour.
 */
import type { KeyspaceApi } from "@ferrite/storage";
import type { Argv } from "../resp/argv.ts";
import type { Reply } from "../resp/reply.ts";
import type { SlotOwnership } from "../shards/shard-state.ts";
import type { AgreedSettings } from "./agreed-settings.ts";
import type { Computations } from "./computations.ts";
import type { KeyEvent } from "./key-event.ts";
import type { AudienceView, ScriptAsker, ScriptOutlet, ScriptsView } from "./views/scripts-view.ts";
import type { SecretsOf } from "./secret-arguments.ts";
import type { ClientView, Unblock } from "./views/client-view.ts";
import type { DocumentSearchView, SearchReader } from "./views/document-search-view.ts";
import type { ElementSearchView } from "./views/element-search-view.ts";
import type { ServerView } from "./views/server-view.ts";
import type { WaitingLine } from "./waiting-line.ts";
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
] as const;

export type AclCategory = (typeof ACL_CATEGORIES)[number];

/** What is done to a key. */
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

/** Redis 7 key specifications: where keys are and what is done to them. */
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

/** An argument of COMMAND DOCS. */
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
  /** What is otherwise than in the Redis of `since` or 7.0, and why; absent: nothing that users notice. */
  readonly differs?: string;
  readonly complexity: string;
  readonly since: string;
  readonly group: CommandGroup;
  /** Redis' arity: the command's name counts; negative means at least. */
  readonly arity: number;
  readonly flags: readonly CommandFlag[];
  readonly categories: readonly AclCategory[];
  readonly keySpecs: readonly KeySpec[];
  /** Reads every key there is, and names none. */
  readonly readsAllKeys?: true;
  /** The mask of databases that a request uses, where that is not just the selected one, whose bit is `selected`. */
  readonly databasesOf?: (argv: Argv, selected: number) => number;
  /** The ACL rules for this other command decide whether it may run. */
  readonly authorizedAs?: string;
  /**
   * It changes no key, and Redis sends it to replicas all the same: scripts that only read can not call it, and CLIENT PAUSE WRITE holds
   * it up.
   */
  readonly mayReplicate?: true;
  /** What it answers is each node's own: scripts, which run on all with the same outcome, can not call it. */
  readonly tellsOfNode?: true;
  readonly arguments: readonly CommandArgument[];
  /** [version, what changed] */
  readonly history?: readonly (readonly [string, string])[];
  readonly tips?: readonly string[];
  /**
   * The lowest feature level of the cluster (engine/feature-level.ts) at which the command may run. A new command needs a level above
   * `RELEASED_LEVEL`, so that it never reaches a member that does not know it.
   */
  readonly needsLevel: number;
  /** Members that do not know `needsLevel` know its name all the same, and that scripts may not call it. */
  readonly wasNotForScripts?: true;
  /** The same as `needsLevel`, for scripts alone. */
  readonly scriptsNeedLevel?: number;
  readonly docFlags?: readonly ("deprecated" | "syscmd")[];
  readonly deprecatedSince?: string;
  readonly replacedBy?: string;
  /** For a key specification with "variable_flags": what this very call does to its keys. */
  readonly keyFlagsOf?: (argv: Argv) => readonly KeyFlag[];
  /** The arguments that name channels that the client listens to or writes to; `last` counts from the end when negative. */
  readonly channels?: {
    readonly first: number;
    readonly last: number;
    /** They are patterns, which have to be allowed literally. */
    readonly arePatterns: boolean;
  };
  /** Keys among the arguments that no specification can find. */
  readonly furtherKeysOf?: (argv: Argv) => readonly KeyReference[];
  /** Arguments that nobody is shown; absent: there are none. */
  readonly secretsOf?: SecretsOf;
  /**
   * For a request that reads keys which no argument names: the error for who may not read all keys. Null when it names all
   * that it reads.
   */
  readonly unnamedKeysOf?: (argv: Argv) => string | null;
}

/** Counted by the node that asks, for INFO's keyspace_hits and keyspace_misses; never part of the replicated state. */
export interface LookupCounters {
  hits: number;
  misses: number;
  /** There is no key `buffer[start, end)`. */
  missed?(buffer: Uint8Array, start: number, end: number, database: number): void;
}

/** What a command that touches keys gets. One object is reused; nothing in it outlives the call. */
export interface KeyContext {
  readonly argv: Argv;
  readonly reply: Reply;
  readonly keyspace: KeyspaceApi;
  /** In a write: the entry's time, equal on every node. In a read: this node's view of the leader's clock. */
  readonly nowMs: number;
  /** In a write: pseudo-random in [0, 1), seeded by the entry, equal on every node. */
  random(): number;
  /** The client has said CLIENT NO-TOUCH: its reads do not count as uses of their keys. */
  readonly leavesNoTrace?: boolean;
  /** Where lookups by reads are counted; absent where nobody counts. */
  readonly lookups?: LookupCounters | undefined;
  /** Where a command that finds nothing can wait for it; absent where nobody waits. */
  readonly line?: WaitingLine | undefined;
  /**
   * A script runs it, and may write by what it answers: members of older versions have to come to the same. So reads answer here what they did
   * when the feature level was released.
   */
  readonly isInScript?: boolean;
  /** In a write or script: what the cluster has reached (engine/feature-level.ts). What older members would refuse has to be refused. */
  readonly featureLevel?: number;
  /** Absent in apply below the feature level of budgets. */
  readonly budget?: BudgetView | undefined;
  /** Where a read that says `searches` can have near elements found; absent in writes and scripts. */
  readonly elements?: ElementSearchView | undefined;
  /** The definitions of the FT indexes. Only writes change them. */
  readonly searchIndexes: SearchIndexes;
  /** The contents of the FT indexes; absent in writes and scripts. */
  readonly documents?: DocumentSearchView | undefined;
  readonly reader?: SearchReader | undefined;
  /** Which keys belong to this shard. */
  readonly slots?: SlotOwnership | undefined;
}

/**
 * What a write gets. It says which keys it has changed: clients that watch, cache or wait for them go by it, and those that asked for
 * events (`notify-keyspace-events`).
 */
export interface WriteContext extends KeyContext {
  readonly featureLevel: number;
  /** The Redis version that the log record names, for stream commands, scripts and transactions. It is equal on all nodes. */
  readonly redisVersion: number;
  /** Who asks: the rules of this user hold for what a script does. */
  readonly userId: number;
  /** The node that took the request had no memory left for more (`maxmemory`), and nothing to evict. Known for scripts alone. */
  readonly lacksMemory: boolean;
  /** Who listens to what a script publishes. Absent where nobody is known to. */
  readonly audience?: AudienceView | null;
  readonly scripts: ScriptsView;
  readonly computations: Computations;
  /** Only for a command without key specifications, and absent in scripts. */
  readonly unnamedKeys?: UnnamedKeysView | undefined;
  /** Where a script speaks to others than its client. Null on the nodes that do not have that. */
  readonly outlet: ScriptOutlet | null;
  /** Of the newest change of a key. Each has a higher one than those before it, over all keys and for good. */
  readonly changeNumber: number;
  /** The key that is argument `index` has another value now, or is gone. `event` is what Redis calls that ("lpush", "del"). */
  changed(index: number, kind: KeyEvent, event: string): void;
  /** `event` has happened to the key that is argument `index`, which is as it was, or was named as changed just before. */
  happened(index: number, kind: KeyEvent, event: string): void;
  /** All keys of a database are gone; null: of all. */
  allChanged(database: number | null): void;
  /** Each of the two databases has the keys of the other now. */
  exchanged(first: number, second: number): void;
}

/** What a command gets that runs at the connection or server that was asked. */
export interface EdgeContext {
  readonly argv: Argv;
  readonly reply: Reply;
  readonly client: ClientView;
  readonly server: ServerView;
  /** The command that runs: containers share code between sub-commands. */
  readonly command: RunnableCommand;
  /**
   * The answer comes later, and what stands behind this command goes on meanwhile (PUBLISH): its place among the answers is
   * kept. What is returned is called once with what answers; nothing else may be answered. `sizeBytes`: of the request, where it
   * is kept until then. Not where `answersNow`.
   */
  answerLater(sizeBytes?: number): LateAnswer;
  /** The answer is a part of another one (EXEC): it can not wait for anybody. */
  readonly answersNow: boolean;
}

/** The same for one that may hold up its connection. */
export interface LaterContext extends EdgeContext {
  /**
   * The answer comes later (WAIT): the connection takes no further command until `resume` is called; `reply` stays
   * valid until then. The callback given to `onGone` runs when the client leaves first; `resume` then does nothing,
   * and the command must not write to `reply` any more. The arguments are not valid after `run` has returned.
   * With `unblock`, which CLIENT UNBLOCK calls, the client is blocked (`ClientView.isBlocked`). Without it the answer has to come by
   * itself: it is waited for also when the client has closed its side, or the server ends.
   */
  defer(onGone: () => void, unblock?: Unblock): { resume(): void };
}

/** Of a write that waits for keys. The client stands in line from where `run` has found nothing (`WaitingLine.join`). */
export interface WaitingWrite {
  /** How long this request waits, in ms, Infinity: for ever. Null: it does not, or it is wrong, which `run` will say. */
  timeoutMsOf(argv: Argv, featureLevel?: number): number | null;
  /**
   * How many elements the key that is argument `index` has, the same for all of one queue; more than `enough` need not be counted.
   * Infinity: all are answered, as with an error.
   */
  stock(context: WriteContext, index: number, enough: number): number;
  /** For how many elements this request counts; absent: one. All commands of one queue have the same function. */
  portionOf?(argv: Argv): number;
  /** Serves this one with the key that is argument `index`, which has something for it. */
  serve(context: WriteContext, index: number): void;
  /**
   * The command that puts back what a client was given who had left, where it would be lost: `taken` is what it was answered, without
   * lengths.
   */
  giveBack?(argv: Argv, taken: readonly string[]): readonly string[];
}

/** What a read looks at again when `key` has changed. */
export interface AwaitedRead {
  /** Byte string. */
  readonly key: string;
  /** In RESP, and about this key only. */
  readonly request: Buffer;
}

/** Of a read that waits for keys. */
export interface WaitingRead {
  /** See WaitingWrite. */
  timeoutMsOf(argv: Argv, featureLevel?: number): number | null;
  /** The keys of a request that has found nothing. */
  awaited(context: KeyContext): readonly AwaitedRead[];
  /** Answers the `request` of an AwaitedRead; false when there is nothing yet. */
  serve(context: KeyContext): boolean;
}

export type LateAnswer = (answer: (reply: Reply) => void) => void;

export interface GrowthToLength {
  lengthOf(argv: Argv): number;
}

/** Runs inside apply, on every node, with the same outcome. Never touches anything but its context. */
export interface WriteCommand extends CommandFacts {
  readonly kind: "write";
  readonly cost: Cost;
  run(context: WriteContext): void;
  readonly waits?: WaitingWrite;
  /**
   * It can add far more than its request is long (server/redis/dispatch/write-growth.ts): as much as the keys hold that it reads, any amount, that where
   * the key of argument 1 is new, as much as the connection's last scripts did, or what it takes for the key of argument 1 to have about this
   * length, which is NaN for a wrong request.
   */
  readonly grows?: "byCopies" | "anyhow" | "whenNew" | "asScriptsBefore" | GrowthToLength;
  /** How this very request runs as a read, when it changes nothing and so needs no place in the log; else null. */
  readonly asRead?: (argv: Argv, asker: ScriptAsker) => ReadRun | null;
}

export type ReadRun = Pick<ReadCommand, "cost" | "run">;

/** Runs on the node that was asked, against its own state, and changes nothing. */
export interface ReadCommand extends CommandFacts {
  readonly kind: "read";
  readonly cost: Cost;
  run(context: KeyContext): void;
  readonly waits?: WaitingRead;
  /** It may have to wait for an index: it runs when all before it is answered, and may run twice. */
  readonly searches?: true;
  readonly acrossShards?: GatheredRead;
}

/** How a read that covers the whole keyspace runs in a sharded cluster. */
export interface GatheredRead {
  /** Runs on each shard and returns a MessagePack value. Undefined: it has replied with an error, or waits for an index. */
  part(context: KeyContext): unknown;
  /** Writes the reply on the client's node. */
  merge(context: KeyContext, parts: readonly unknown[]): void;
}

/** Runs at the connection or server that was asked (PING, CLIENT, INFO). */
export type EdgeCommand = PromptCommand | LaterCommand;

/** Holds up nobody. */
export interface PromptCommand extends CommandFacts {
  readonly kind: "edge";
  readonly answersLater?: undefined;
  /** What it looks at is the cluster's: it is confirmed where reads are (`needsConfirmation`). */
  readonly isConfirmed?: true;
  readonly run: (context: EdgeContext) => void;
  /**
   * The same in a script, where nothing of a connection or a node may count: it runs on all of them with the same outcome. Absent:
   * scripts can not call it.
   */
  readonly runInScript?: (context: ScriptContext) => void;
}

/** Of a command that a script gives. */
export interface ScriptContext extends WriteContext {
  readonly settings: AgreedSettings;
  /** The script may not write. */
  readonly isReadOnly: boolean;
}

/** May hold up its connection until it has answered. */
export interface LaterCommand extends CommandFacts {
  readonly kind: "edge";
  /** Whether a request may do so also where it should answer now: then no transaction takes it. */
  readonly answersLater: boolean | ((argv: Argv) => boolean);
  readonly run: (context: LaterContext) => void;
  readonly runInScript?: undefined;
}

/** MULTI, EXEC, DISCARD: they decide what becomes of other requests, and are carried out where that is done (server/transactions). */
export interface TransactionCommand extends CommandFacts {
  readonly kind: "transaction";
}

/** CLIENT, CONFIG, COMMAND, OBJECT: the second word decides. Sub-commands are named "object|encoding". */
export interface ContainerCommand extends CommandFacts {
  readonly kind: "container";
  readonly subcommands: readonly RunnableCommand[];
  /** What the container does when it is called without a sub-command (COMMAND lists); most have none. */
  readonly bare?: EdgeCommand;
}

export type RunnableCommand = WriteCommand | ReadCommand | EdgeCommand | TransactionCommand;
export type CommandSpec = RunnableCommand | ContainerCommand;
