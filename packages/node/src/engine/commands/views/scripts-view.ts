/** The cluster's scripts and functions, which are part of the replicated state. Texts and names are byte strings. */
import type { OlderRedis } from "../../replay/older-redis.ts";
import type { User, Verdict } from "@ferrite/acl";
import type { KeyspaceApi } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import type { Reply } from "../../resp/reply.ts";
import type { AudienceView, Publication } from "./pubsub-view.ts";
import type { BudgetView } from "./budget-view.ts";

/** The part of the calling command's context that the script's own commands inherit. */
export interface ScriptCaller {
  readonly argv: Argv;
  readonly reply: Reply;
  readonly keyspace: KeyspaceApi;
  readonly nowMs: number;
  nowMicroseconds(): number;
  random(): number;
  readonly skipsTouch?: boolean;
  readonly lookups?: { hits: number; misses: number } | undefined;
  /** See `KeyContext`. Absent if the script cannot write, so that other members need not reproduce its result. */
  readonly featureLevel?: number;
  /** See `KeyContext`. */
  readonly olderRedis?: OlderRedis | undefined;
  readonly budget?: BudgetView | undefined;
}

/** Receives a script's events and side output, apart from its reply. Bytes are valid only during a call. */
export interface ScriptOutlet {
  /** The script starts. `argv` holds the calling command's arguments, and is valid until the script ends. */
  began(argv: Argv): void;
  /** The script ran a command, which may have failed. `database` is selected afterwards. */
  called(argv: Argv, errorText: string | null, database: number): void;
  /** The script issued a command that was rejected before it ran. */
  refused(argv: Argv, errorText: string): void;
  /** Precedes `refused` if the user's ACL rules are the reason. */
  denied(argv: Argv, user: User, verdict: Verdict, errorText: string): void;
  /** `passesErrorOn` means that the script's reply is the error of one of its commands. */
  ended(passesErrorOn: boolean): void;
  /** `redis.log` */
  logged(level: ScriptLogLevel, text: string): void;
  /** A message that the log does not deliver, such as that of a script that runs as a read. */
  published(publication: Publication): void;
}

export type ScriptLogLevel = "debug" | "verbose" | "notice" | "warning";

/** The user that requests a script, and the outlet for its events. */
export interface ScriptRequester {
  readonly userId: number;
  readonly scripts: ScriptsView;
  /** See `CommandTable.renames`. */
  readonly renames?: string;
  readonly outlet: ScriptOutlet | null;
}

export interface Script {
  /** The flags that the script declares (script-flags.ts), or null if it declares none, as before Redis 7. */
  readonly flags: number | null;
  /** Runs the script with the caller's arguments from the fourth on, and writes the reply. */
  run(caller: ScriptCaller, call: ScriptCall): void;
}

export interface ScriptCall {
  /** The number of leading arguments that are keys. */
  readonly keyCount: number;
  /** The calling command never writes, such as EVAL_RO. */
  readonly isReadOnly: boolean;
  /** See WriteContext. */
  readonly userId: number;
  readonly lacksMemory: boolean;
  readonly renames?: string | undefined;
  readonly audience?: AudienceView | null;
  readonly outlet: ScriptOutlet | null;
}

export interface CachedScript extends Script {
  /** A byte string. */
  readonly text: string;
  /** The SHA-1 of the text, in lower case. */
  readonly hash: string;
}

export interface ScriptCacheView {
  readonly count: number;
  /** The total size of the cached texts. */
  readonly bytes: number;
  byHash(hash: string): CachedScript | undefined;
  byText(text: string): CachedScript | undefined;
  /**
   * Returns the script for this text and caches it, or returns an error text. Evaluated scripts can be evicted; loaded
   * ones stay.
   */
  take(text: string, reason: "evaluated" | "loaded", budget?: BudgetView): CachedScript | string;
  /** Marks a script as recently used when a logged command calls it by hash, so that other scripts are evicted first. */
  used(script: CachedScript): void;
  clear(): void;
}

export interface ScriptFunction extends Script {
  readonly name: string;
  readonly description: string | null;
  readonly flags: number;
}

export interface Library {
  readonly name: string;
  readonly code: string;
  /** The name of the user who first loaded it. Absent until it is loaded at feature level 13. */
  readonly owner?: string | undefined;
  readonly functions: readonly ScriptFunction[];
}

/** The policy of FUNCTION RESTORE. */
export type RestorePolicy = "append" | "replace" | "flush";

/** The request that changes libraries. */
export interface LibraryLoader {
  readonly budget?: BudgetView | undefined;
  /** The owner of new libraries. */
  readonly owner?: string | undefined;
  /** The error if the request may not replace or delete this library, or null. */
  refusal(library: Library): string | null;
}

export interface LibrariesView {
  /** In load order. */
  readonly all: readonly Library[];
  /** Ignores case. */
  functionNamed(name: string): ScriptFunction | undefined;
  /** Returns the library, or an error text. */
  load(code: string, mayReplace: boolean, loader: LibraryLoader): Library | string;
  /** Restores all libraries or none. Returns an error text or null. */
  restore(codes: readonly string[], policy: RestorePolicy, loader: LibraryLoader): string | null;
  delete(name: string): boolean;
  clear(): void;
}

export interface ScriptsView {
  readonly cache: ScriptCacheView;
  readonly libraries: LibrariesView;
}
