/**
 * Delays logins during the first seconds of startup, until the node knows the users. Redis accepts AUTH while it loads, and client
 * libraries rely on that: a refused AUTH fails every command that they queued for the reconnection. PUBLISH waits for the same reason.
 *
 * After startup, logins and all other requests wait in the same way while slow commands delay confirmation of the ACL state.
 */
import type { Login } from "../authentication/authenticator.ts";

/** Longer than an election. A node that needs more time has no quorum or much data to load, and then refuses logins immediately. */
export const EARLY_LOGINS_MS = 5000;
/** Limits the total size of waiting requests, including those of disconnected clients. Requests over the limit do not wait. */
export const EARLY_LOGINS_BYTES_MAX: number = 16 * 1024 * 1024;
/** The fixed overhead charged for each waiting login or request. */
const LOGIN_BYTES = 4096;

export class EarlyLogins {
  /** Null once the startup period has ended. */
  #over: PromiseWithResolvers<void> | null = Promise.withResolvers();
  readonly #timer = setTimeout(() => this.end(), EARLY_LOGINS_MS).unref();
  readonly #delay: () => Promise<void> | null;
  /** The promise that the requests counted in `#sizeBytes` are waiting for. */
  #turn: Promise<void> | null = null;
  #sizeBytes = 0;

  /** `delay`: see `AccessState.credentialsDelay`. */
  constructor(delay: () => Promise<void> | null = () => null) {
    this.#delay = delay;
  }

  /** Resolves when the login or request should be checked, or returns null to check it now. A number is a request size in bytes. */
  turnOf(waiting: Login | "certificate" | number): Promise<void> | null {
    const turn = this.#over?.promise ?? this.#delay();
    const sizeBytes = (turn === this.#turn ? this.#sizeBytes : 0) + LOGIN_BYTES + bytesOf(waiting);
    if (turn === null || sizeBytes > EARLY_LOGINS_BYTES_MAX) return null;
    this.#sizeBytes = sizeBytes;
    this.#turn = turn;
    return turn;
  }

  /** Called when the users are known or the node stops. */
  end(): void {
    clearTimeout(this.#timer);
    this.#over?.resolve();
    this.#over = null;
  }
}

function bytesOf(waiting: Login | "certificate" | number): number {
  if (typeof waiting === "number") return waiting;
  return waiting === "certificate" ? 0 : waiting.user.length + waiting.password.length;
}
