/** How console sessions and HTTP requests become RESP clients. The wiring layer implements it. */
import type { ClientView } from "../../../security/client/client-view.ts";
import type { ShardsView, CallOutcome } from "../../../cluster/shards/shards-view.ts";
import type { ShardMember } from "../../../engine/shards/slot-map.ts";
import type { WriteConditions } from "../../../engine/state-machine/transaction-record.ts";
import type { HttpError } from "../http-error.ts";
import type { TokenRights } from "../tokens/token.ts";
import type { ClientEndpoints } from "../../../security/authentication/client-endpoints.ts";
import type { InProcessStream } from "./inner-stream.ts";

export interface Visitor {
  /** The addresses of the browser's connection. */
  readonly ends: ClientEndpoints;
  readonly isTls: boolean;
  /** Whether the session may act as a passwordless default user, where a client from that address could. */
  readonly mayBeDefault: boolean;
}

export interface ConsoleBackend {
  /** Admits the client by the usual rules. On refusal, writes the reason to the stream, closes it and returns null. */
  enter(stream: InProcessStream, visitor: Visitor): ClientView | null;
  /** Logs in a client whose token acts as `user`. Returns an error text or null. */
  logIn(client: ClientView, user: string): string | null;
}

/** The authenticated sender of an HTTP request. */
export interface PoolCaller {
  /** The name of its clients: for the semantic cache the token's name, which is empty without a token. */
  readonly name: string;
  readonly rights: TokenRights;
  readonly from: Pick<Visitor, "ends" | "isTls">;
}

export interface PoolBackend {
  /**
   * Admits a client that acts as the caller's user, or with only the rights of the token's scopes. Returns null, or the
   * error for the caller. `conditions` holds the conditions of its writes by key.
   */
  enter(stream: InProcessStream, asker: PoolCaller, conditions: WriteConditions): HttpError | null;
  /** `maxclients`, which these clients count towards. */
  clientsMax(): number;
}

export interface KeyWatch {
  hasChanged(): boolean;
  end(): void;
}

export interface DataBackend extends PoolBackend {
  readonly shards: ShardsView;
  /** The members of all shards, with this node first. */
  nodes(): readonly (ShardMember & { readonly shardId: number })[];
  /** The revision of the user table, which means the same on all shards. */
  aclRevision(): number;
  /** The error with which the user's rules would deny a command, or null. No denial is recorded. */
  denialOf(user: string, words: readonly Buffer[], database: number): string | null;
  /** Watches a key as WATCH does, but for no client. */
  watchKey(key: Buffer, database: number): KeyWatch;
  /** Why audited commands are refused now, or null. */
  auditRefusal(): string | null;
  recordEdit(
    editor: { readonly user: string; readonly from: PoolCaller["from"] },
    edit: { readonly command: string; readonly keys: readonly string[]; readonly failure?: string },
  ): void;
}

/** The outcome of a call between shards that has changed nothing. */
export function notRun(errorText: string): CallOutcome {
  return { ok: false, errorText, isSent: false };
}
