/** The sessions of this node's console, by the secret that is in the browser's cookie. Here only its digest is kept. */
import { randomBytes } from "node:crypto";
import type { IncomingHttpHeaders } from "node:http";
import { digestOf } from "../tokens/token.ts";
import type { ConsoleSession } from "./session.ts";

export const SESSION_LIMITS = {
  /** The one that was used longest ago ends for one more. */
  sessionsMax: 64,
  /** Since the last request; an open page asks every few seconds. */
  idleMs: 900_000,
  /** Then it takes a login again. */
  ageMs: 43_200_000,
} as const;

const SECRET_BYTES = 32;

interface Entry {
  readonly session: ConsoleSession;
  readonly endsAtMs: number;
  readonly idle: NodeJS.Timeout;
}

export class SessionBook {
  readonly #cookieName: string;
  readonly #nowMs: () => number;
  /** By digest, the one that was used longest ago first. */
  readonly #entries = new Map<string, Entry>();

  /** Nodes on one machine share the cookies of its name: each has its own. */
  constructor(nodeId: string, nowMs: () => number) {
    this.#cookieName = `ferrite-console-${nodeId.slice(0, 8)}`;
    this.#nowMs = nowMs;
  }

  /** Returns the value of Set-Cookie. */
  open(session: ConsoleSession, isTls: boolean): string {
    const oldest = this.#entries.keys().next();
    if (this.#entries.size >= SESSION_LIMITS.sessionsMax && !oldest.done) this.#end(oldest.value);
    const secret = randomBytes(SECRET_BYTES).toString("base64url");
    const key = keyOf(secret);
    this.#entries.set(key, {
      session,
      endsAtMs: this.#nowMs() + SESSION_LIMITS.ageMs,
      idle: setTimeout(() => this.#end(key), SESSION_LIMITS.idleMs).unref(),
    });
    return this.#cookie(secret, isTls);
  }

  /** Whether a browser shows a session, good or not. */
  isShown(headers: IncomingHttpHeaders): boolean {
    return this.#secretIn(headers) !== null;
  }

  /** Of the request's cookie; null: it has ended, or never was. */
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

  /** Returns the value of Set-Cookie that takes the cookie away. */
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

  /** No script reads it, no other site's page sends it, and it goes nowhere but to the console. */
  #cookie(secret: string, isTls: boolean): string {
    const secure = isTls ? "; Secure" : "";
    return `${this.#cookieName}=${secret}; Path=/console; HttpOnly; SameSite=Strict${secure}`;
  }

  #secretIn({ cookie = "" }: IncomingHttpHeaders): string | null {
    for (const pair of cookie.split(";")) {
      const [name = "", value = ""] = pair.trim().split("=", 2);
      if (name === this.#cookieName && value !== "") return value;
    }
    return null;
  }
}

/** Looked up by digest: how long that takes says nothing about the secrets that there are. */
function keyOf(secret: string): string {
  return digestOf(secret).toString("base64");
}
