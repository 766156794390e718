/**
 * Slows down guessing of tokens as that of passwords; each token that is tried counts as a user of its own. Here every request shows
 * its token, and behind a balancer all come from one address. So what is no guess does not count for the address, or wait for it:
 *
 *   the token that this connection has shown last was right    it is logged in, as a client of Redis' protocol would be
 *   the token has been found wrong before                      an application with an old one: it is slowed down by itself
 *
 * Any other token ends the login of a connection. So where a proxy shares one, a guess learns nothing without its turn.
 */
import type { Socket } from "node:net";
import type { AuthThrottle } from "../../../security/authentication/auth-throttle.ts";
import { HTTP_LIMITS } from "../limits.ts";
import type { TokenBook } from "../tokens/token-book.ts";
import type { Token } from "../tokens/token.ts";

export interface GuessesOptions {
  readonly tokens: TokenBook;
  readonly throttle: AuthThrottle;
  readonly monotonicNowMs: () => number;
  readonly sleep: (ms: number) => Promise<void>;
}

export type Judgement =
  /** `token` null: there is no such. */
  | { readonly kind: "judged"; readonly token: Token | null }
  | { readonly kind: "refused"; readonly retryAfterMs: number };

export class TokenGuesses {
  readonly #options: GuessesOptions;
  /** Digests. */
  readonly #loggedIn = new WeakMap<Socket, Buffer>();
  /** Digests in base64, the one that was shown longest ago first. */
  readonly #wrong = new Set<string>();

  constructor(options: GuessesOptions) {
    this.#options = options;
  }

  /** The token of a connection that is logged in with it, as long as it is one. */
  ofLogin(digest: Buffer, socket: Socket): Token | null {
    const isShownAgain = this.#loggedIn.get(socket)?.equals(digest) === true;
    const token = isShownAgain ? this.#options.tokens.find(digest) : null;
    if (token === null) this.#loggedIn.delete(socket);
    return token;
  }

  /** `address`: see addressGroup. */
  async judge(digest: Buffer, socket: Socket, address: string): Promise<Judgement> {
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
    if (token === null) this.#rememberWrong(name);
    else this.#loggedIn.set(socket, digest);
    return { kind: "judged", token };
  }

  #rememberWrong(name: string): void {
    this.#wrong.add(name);
    if (this.#wrong.size <= HTTP_LIMITS.wrongTokensMax) return;
    const [oldest] = this.#wrong;
    this.#wrong.delete(oldest);
  }
}
