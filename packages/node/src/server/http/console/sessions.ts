/** This node's console sessions, by the secret in the browser's cookie. Only the secret's digest is stored. */
import { randomBytes } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { digestOf, type Token, type TokenRights } from "../tokens/token.ts";
import type { AuditClient } from "../../../security/audit/audit-trail.ts";
import { auditClient } from "../../../security/audit/audit-client.ts";
import type { ClientView } from "../../../security/client/client-view.ts";
import type { TokenRegistry } from "../tokens/token-registry.ts";
import type { ConsoleClient } from "./inner-client.ts";

export interface SessionClient {
  readonly view: ClientView;
  readonly inner: ConsoleClient;
}

/**
 * A session never has more rights than its credentials. A scoped token keeps its scopes while it is valid. A user's session is a RESP
 * client, and ends like one, for example by CLIENT KILL or the user's deletion.
 */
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

export const SESSION_LIMITS = {
  /** Beyond this, the user with the most sessions loses the least recently used one. */
  sessionsMax: 64,
  /** Counted from the last request; an open page polls every few seconds. */
  idleMs: 900_000,
  /** After this time the user must log in again. */
  ageMs: 43_200_000,
} as const;

const SECRET_BYTES = 32;

interface Entry {
  readonly session: ConsoleSession;
  readonly endsAtMs: number;
  readonly idle: NodeJS.Timeout;
}

export class ConsoleSessions {
  readonly #cookieName: string;
  readonly #nowMs: () => number;
  /** Keyed by digest, least recently used first. */
  readonly #entries = new Map<string, Entry>();

  /** Nodes on one host share its cookies, so each uses its own cookie name. */
  constructor(nodeId: string, nowMs: () => number) {
    this.#cookieName = `ferrite-console-${nodeId.slice(0, 8)}`;
    this.#nowMs = nowMs;
  }

  /** Returns the value of Set-Cookie. */
  open(session: ConsoleSession, isTls: boolean): string {
    const secret = randomBytes(SECRET_BYTES).toString("base64url");
    const key = keyOf(secret);
    this.#entries.set(key, {
      session,
      endsAtMs: this.#nowMs() + SESSION_LIMITS.ageMs,
      idle: setTimeout(() => this.#end(key), SESSION_LIMITS.idleMs).unref(),
    });
    if (this.#entries.size > SESSION_LIMITS.sessionsMax) {
      const byUser = Map.groupBy(this.#entries, ([, entry]) => entry.session.identity);
      const own = byUser.get(session.identity)!;
      const most = [...byUser.values()].reduce(
        (a, b) => (b.length > a.length ? b : a),
        own.length > 1 ? own : [],
      );
      this.#end(most[0][0]);
    }
    return this.#cookie(secret, isTls);
  }

  /** Whether the request has a session cookie, valid or not. */
  isShown(headers: IncomingHttpHeaders): boolean {
    return this.#secretIn(headers) !== null;
  }

  /** The session of the request's cookie; null if it is unknown or has ended. */
  find(headers: IncomingHttpHeaders): ConsoleSession | null {
    const secret = this.#secretIn(headers);
    if (secret === null) return null;
    const key = keyOf(secret);
    const entry = this.#entries.get(key);
    if (entry === undefined) return null;
    if (this.#nowMs() >= entry.endsAtMs) {
      this.#end(key);
      return null;
    }
    this.#entries.delete(key);
    this.#entries.set(key, entry);
    entry.idle.refresh();
    entry.session.client?.inner.touch();
    return entry.session;
  }

  /** Returns the Set-Cookie value that deletes the cookie. */
  close(session: ConsoleSession | null): string {
    for (const [key, entry] of this.#entries) if (entry.session === session) this.#end(key);
    return `${this.#cookie("", false)}; Max-Age=0`;
  }

  #end(key: string): void {
    const entry = this.#entries.get(key);
    if (entry === undefined) return;
    this.#entries.delete(key);
    clearTimeout(entry.idle);
    entry.session.client?.inner.close();
  }

  /** Without a Path, the browser limits the cookie to the folder of the login's URL, which includes a proxy's prefix. */
  #cookie(secret: string, isTls: boolean): string {
    const secure = isTls ? "; Secure" : "";
    return `${this.#cookieName}=${secret}; HttpOnly; SameSite=Strict${secure}`;
  }

  #secretIn({ cookie = "" }: IncomingHttpHeaders): string | null {
    const start = `${this.#cookieName}=`;
    const pair = cookie.split(";").find((each) => each.trim().startsWith(start));
    return pair?.trim().slice(start.length) || null;
  }
}

/** Lookups use the digest, so their timing reveals nothing about the secrets. */
function keyOf(secret: string): string {
  return digestOf(secret).toString("base64");
}
