/**
 * Logins that come before a node that starts knows the users. Redis takes them while it loads, and libraries count on that: when
 * AUTH is refused they fail all that they have queued for the reconnection. So these wait, in the first seconds of a start.
 * So does PUBLISH, which Redis takes as well.
 *
 * Later, logins and all other requests wait in the same way while slow commands delay the confirmation of the users.
 */
import type { Login } from "../../engine/commands/views/access-view.ts";

/** Longer than an election. A node that needs more lacks its majority or much data, and says so at once from then on. */
export const EARLY_LOGINS_MS = 5000;
/** Of all that wait, also where the client has left. Further ones do not wait. */
export const EARLY_LOGINS_BYTES_MAX: number = 16 * 1024 * 1024;
/** What one counts beside its name and password. */
const LOGIN_BYTES = 4096;

export class EarlyLogins {
  /** Null: the time is over. */
  #over: PromiseWithResolvers<void> | null = Promise.withResolvers();
  readonly #timer = setTimeout(() => this.end(), EARLY_LOGINS_MS).unref();
  readonly #delay: () => Promise<void> | null;
  /** What the requests that count in `#sizeBytes` wait for. */
  #turn: Promise<void> | null = null;
  #sizeBytes = 0;

  /** `delay`: see `AccessState.credentialsDelay`. */
  constructor(delay: () => Promise<void> | null = () => null) {
    this.#delay = delay;
  }

  /** Resolves when it is to be checked; null: now. A number is the size of a request, in bytes. */
  turnOf(waiting: Login | "certificate" | number): Promise<void> | null {
    const turn = this.#over?.promise ?? this.#delay();
    const sizeBytes = (turn === this.#turn ? this.#sizeBytes : 0) + LOGIN_BYTES + bytesOf(waiting);
    if (turn === null || sizeBytes > EARLY_LOGINS_BYTES_MAX) return null;
    this.#sizeBytes = sizeBytes;
    this.#turn = turn;
    return turn;
  }

  /** The users are known, or the node stops. */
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
