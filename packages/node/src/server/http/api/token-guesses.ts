/**
 * Throttles token guessing like password guessing, with each token counted as a separate user. Every HTTP request
 * carries a token, and behind a load balancer all share one address. So two cases that are not guesses neither count
 * as failures of that address nor are delayed by its failures:
 *
 *   the connection repeats its last valid token    it is logged in, like a RESP client
 *   the token is already known to be wrong         an application with an old token, which is throttled separately
 *
 * Any other token ends the connection's login, so a guess through a shared proxy connection is always throttled.
 */
import { LRUCache } from "lru-cache";
import type { Socket } from "node:net";
import type { AuthThrottle } from "../../../security/authentication/auth-throttle.ts";
import { HTTP_LIMITS } from "../limits.ts";
import type { TokenRegistry } from "../tokens/token-registry.ts";
import type { Token } from "../tokens/token.ts";

export interface GuessesOptions {
  readonly tokens: TokenRegistry;
  readonly throttle: AuthThrottle;
  readonly monotonicNowMs: () => number;
  readonly sleep: (ms: number) => Promise<void>;
}

export type GuessOutcome =
  /** `token` is null for an unknown token. */
  | { readonly kind: "judged"; readonly token: Token | null }
  | { readonly kind: "refused"; readonly retryAfterMs: number };

export class TokenGuesses {
  readonly #options: GuessesOptions;
  /** The digest of each connection's last valid token. */
  readonly #loggedIn = new WeakMap<Socket, Buffer>();
  /** Base64 digests of wrong tokens. */
  readonly #wrong = new LRUCache<string, true>({ max: HTTP_LIMITS.wrongTokensMax });

  constructor(options: GuessesOptions) {
    this.#options = options;
  }

  /** Returns the token if the connection is logged in with it and it is still valid. Otherwise ends the login. */
  ofLogin(digest: Buffer, socket: Socket): Token | null {
    const isShownAgain = this.#loggedIn.get(socket)?.equals(digest) === true;
    const token = isShownAgain ? this.#options.tokens.find(digest) : null;
    if (token === null) this.#loggedIn.delete(socket);
    return token;
  }

  /** Looks up the token after any throttling delay. `address` is the client's IPv4 address or IPv6 /64 prefix. */
  async evaluate(digest: Buffer, socket: Socket, address: string): Promise<GuessOutcome> {
    const { tokens, throttle, monotonicNowMs, sleep } = this.#options;
    const name = digest.toString("base64");
    const counted = this.#wrong.has(name) ? `${address} again` : address;
    const admitted = throttle.admit(`token ${name}`, counted, monotonicNowMs());
    if (admitted?.kind === "refused") return admitted;
    if (admitted !== null && admitted.waitMs > 0) {
      await sleep(admitted.waitMs);
      await tokens.refresh();
    }
    const token = tokens.find(digest);
    if (admitted !== null) {
      throttle.settle(admitted.ticket, token === null ? "failure" : "success", monotonicNowMs());
    }
    this.#wrong.delete(name);
    if (token === null) this.#wrong.set(name, true);
    else this.#loggedIn.set(socket, digest);
    return { kind: "judged", token };
  }
}
