/**
 * Who is logged in at the console. It never may more than what it has shown: a token with scopes has these, as long as it is a
 * token; a user is a client of the node, which ends with the user, by CLIENT KILL, and whenever any client's connection would.
 */
import type { AuditClient } from "../../../security/audit/audit-trail.ts";
import { auditClient } from "../../../security/audit/audit-client.ts";
import type { ClientView } from "../../../engine/commands/views/client-view.ts";
import type { TokenBook } from "../tokens/token-book.ts";
import type { Token, TokenRights } from "../tokens/token.ts";
import type { InnerClient } from "./inner-client.ts";

export interface SessionClient {
  readonly view: ClientView;
  readonly inner: InnerClient;
}

export class ConsoleSession {
  /** Null: a token with scopes, which stands for no user and runs no commands. */
  readonly client: SessionClient | null;
  readonly #token: Token | null;

  constructor(parts: { readonly token: Token | null; readonly client: SessionClient | null }) {
    this.#token = parts.token;
    this.client = parts.client;
  }

  /** The token's name; null: it came with a password, or without anything. */
  get tokenName(): string | null {
    return this.#token?.name ?? null;
  }

  /** What it may now, or null: it is over. */
  rights(tokens: Pick<TokenBook, "find">): TokenRights | null {
    const token = this.#token === null ? null : tokens.find(this.#token.digest);
    if (this.#token !== null && token === null) return null;
    if (this.client === null) return token?.rights ?? null;
    const { view, inner } = this.client;
    const { user } = view;
    return inner.isGone || user === null ? null : { kind: "user", user };
  }

  /** For the trail. */
  auditClient(stranger: AuditClient): AuditClient {
    if (this.client !== null) return auditClient(this.client.view);
    return { ...stranger, name: this.tokenName ?? "" };
  }
}
