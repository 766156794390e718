/**
 * A console session, which never has more rights than its credentials. A scoped token keeps its scopes while it is
 * valid. A user's session is a RESP client, and ends like one, for example by CLIENT KILL or the user's deletion.
 */
import type { AuditClient } from "../../../security/audit/audit-trail.ts";
import { auditClient } from "../../../security/audit/audit-client.ts";
import type { ClientView } from "../../../security/client/client-view.ts";
import type { TokenRegistry } from "../tokens/token-registry.ts";
import type { Token, TokenRights } from "../tokens/token.ts";
import type { ConsoleClient } from "./inner-client.ts";

export interface SessionClient {
  readonly view: ClientView;
  readonly inner: ConsoleClient;
}

export class ConsoleSession {
  /** Null for a scoped token, which has no user and cannot run commands. */
  readonly client: SessionClient | null;
  readonly #token: Token | null;
  #latest: { readonly key: string; readonly result: Promise<unknown> } | null = null;

  constructor(parts: { readonly token: Token | null; readonly client: SessionClient | null }) {
    this.#token = parts.token;
    this.client = parts.client;
  }

  /** Null if the login used no token. */
  get tokenName(): string | null {
    return this.#token?.name ?? null;
  }

  /** Names the current user, or else the token, in ASCII. */
  get identity(): string {
    return encodeURIComponent(this.client?.view.user ?? `token ${this.tokenName}`);
  }

  /** A browser repeats a request whose connection was closed. The repetition has the same key and gets the same result. */
  once<Result>(key: string | undefined, run: () => Promise<Result>): Promise<Result> {
    if (key === undefined) return run();
    if (this.#latest?.key !== key) this.#latest = { key, result: run() };
    return this.#latest.result as Promise<Result>;
  }

  /** The current rights, or null if the session has ended. */
  rights(tokens: Pick<TokenRegistry, "find">): TokenRights | null {
    const token = this.#token === null ? null : tokens.find(this.#token.digest);
    if (this.#token !== null && token === null) return null;
    if (this.client === null) return token?.rights ?? null;
    const { view, inner } = this.client;
    const { user } = view;
    return inner.isGone || user === null ? null : { kind: "user", user };
  }

  /** The session's identity for the audit log. */
  auditClient(anonymous: AuditClient): AuditClient {
    if (this.client !== null) return auditClient(this.client.view);
    return { ...anonymous, name: this.tokenName ?? "" };
  }
}
