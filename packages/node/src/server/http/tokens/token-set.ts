/**
 * Finds a token by its digest, as quickly among a thousand as among two. They are filed by a hash with a secret of this set: how
 * long the search takes says nothing of how near a guess was.
 */
import { hash, randomBytes } from "node:crypto";
import type { Token } from "./token.ts";

export class TokenSet {
  readonly #secret = randomBytes(16);
  readonly #tokens: ReadonlyMap<string, Token>;

  constructor(tokens: readonly Token[]) {
    this.#tokens = new Map(tokens.map((token) => [this.#keyOf(token.digest), token]));
  }

  find(digest: Uint8Array): Token | null {
    return this.#tokens.size === 0 ? null : (this.#tokens.get(this.#keyOf(digest)) ?? null);
  }

  #keyOf(digest: Uint8Array): string {
    return hash("sha256", Buffer.concat([this.#secret, digest]), "base64");
  }
}
