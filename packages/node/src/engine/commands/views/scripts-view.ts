/**
 * The scripts and functions that the cluster has, as commands see them. They are part of the replicated state (state/scripts/). Texts and
 * names are byte strings.
 */
import type { User, Verdict } from "@ferrite/acl";
import type { KeyspaceApi } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import type { Reply } from "../../resp/reply.ts";
import type { Publication } from "./pubsub-view.ts";
import type { BudgetView } from "./budget-view.ts";

/** The context of the command that runs a script, as far as the script's own commands get it too. */
export interface ScriptCaller {
  readonly argv: Argv;
  readonly reply: Reply;
  readonly keyspace: KeyspaceApi;
  readonly nowMs: number;
  random(): number;
  readonly leavesNoTrace?: boolean;
  readonly lookups?: { hits: number; misses: number } | undefined;
  /** See KeyContext; absent where nothing can be written, and so no member has to come to the same. */
  readonly featureLevel?: number;
  /** See WriteContext. A script that runs outside the log has the version of its reply. */
  readonly redisVersion?: number;
  readonly budget?: BudgetView | undefined;
}

/** What a script says to others than its client. Bytes are valid during a call only. */
export interface ScriptOutlet {
  /** It begins; `argv` are the arguments of its caller, valid until it has ended, with so many keys. */
  began(argv: Argv, keyCount: number): void;
  /** It has run a command of its own, which may have answered an error, and is in this database now. */
  called(argv: Argv, errorText: string | null, database: number): void;
  /** It has given a command that was not run. */
  refused(argv: Argv, errorText: string): void;
  /** Before `refused`, where the rules of its user are the reason. */
  denied(argv: Argv, user: User, verdict: Verdict, errorText: string): void;
  /** `passesErrorOn`: what it has answered is the error of one of its commands. */
  ended(passesErrorOn: boolean): void;
  /** `redis.log` */
  logged(level: ScriptLogLevel, text: string): void;
  /** PUBLISH or SPUBLISH */
  published(publication: Publication): void;
}

/** Who listens, as far as all nodes know the same. */
export interface AudienceView {
  /** 0 for a channel that is no argument of the script's caller. */
  receivers(publication: Pick<Publication, "isShard" | "channel">): number;
}

export type ScriptLogLevel = "debug" | "verbose" | "notice" | "warning";

/** Who asks for a script, and where it speaks. */
export interface ScriptAsker {
  readonly userId: number;
  readonly scripts: ScriptsView;
  readonly outlet: ScriptOutlet | null;
}

export interface Script {
  /** What it says of itself (script-flags.ts); null when it says nothing, as scripts did before Redis 7. */
  readonly flags: number | null;
  /** Runs it with the arguments of its caller from the fourth on, and answers. */
  run(caller: ScriptCaller, call: ScriptCall): void;
}

export interface ScriptCall {
  /** So many of the arguments are keys, the others follow. */
  readonly keyCount: number;
  /** The command that calls it is one that never writes (EVAL_RO). */
  readonly isReadOnly: boolean;
  /** See WriteContext. */
  readonly userId: number;
  readonly lacksMemory: boolean;
  readonly audience?: AudienceView | null;
  readonly outlet: ScriptOutlet | null;
}

export interface CachedScript extends Script {
  /** A byte string. */
  readonly text: string;
  /** SHA-1 of its text, in lower case. */
  readonly hash: string;
}

export interface ScriptCacheView {
  readonly count: number;
  /** Of their texts. */
  readonly bytes: number;
  byHash(hash: string): CachedScript | undefined;
  byText(text: string): CachedScript | undefined;
  /**
   * The script of this text, which is in the cache from now on, or why there is none. One that was only evaluated makes room for others
   * when there are many; one that was loaded stays.
   */
  take(text: string, reason: "evaluated" | "loaded", budget?: BudgetView): CachedScript | string;
  /** It was called by its hash, at a place in the log: others make room first. */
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
  readonly functions: readonly ScriptFunction[];
}

/** Of FUNCTION RESTORE. */
export type RestorePolicy = "append" | "replace" | "flush";

export interface LibrariesView {
  /** In the order in which they came. */
  readonly all: readonly Library[];
  /** In any case of letters. */
  functionNamed(name: string): ScriptFunction | undefined;
  /** The library, or why it was not taken. */
  load(code: string, mayReplace: boolean, budget?: BudgetView): Library | string;
  /** All of them or none, and why. */
  restore(codes: readonly string[], policy: RestorePolicy, budget?: BudgetView): string | null;
  delete(name: string): boolean;
  clear(): void;
}

export interface ScriptsView {
  readonly cache: ScriptCacheView;
  readonly libraries: LibrariesView;
}
