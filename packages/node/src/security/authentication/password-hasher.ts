/**
 * Converts the ACL SETUSER rules `>password`, `<password`, `#sha256` and `!sha256` to salted hashes before they are proposed.
 * The hashing thread runs these jobs ahead of logins.
 */
import { randomBytes } from "node:crypto";
import { formatStoredPassword, parseStoredPassword } from "@ferrite/acl";
import type { Hashing, HashingOrder } from "./hashing/hashing-service.ts";

export type StoredPasswordOutcome =
  | { readonly kind: "stored"; readonly stored: string }
  | { readonly kind: "busy" }
  | { readonly kind: "failed" };

export type FindPasswordOutcome =
  /** `stored` is the hash that matches, or null. */
  | { readonly kind: "found"; readonly stored: string | null }
  | { readonly kind: "busy" }
  | { readonly kind: "failed" };

const SALT_BYTES = 16;

export class PasswordHasher {
  readonly #hashing: Hashing;
  readonly #policyIterations: () => number;

  constructor(hashing: Hashing, policyIterations: () => number) {
    this.#hashing = hashing;
    this.#policyIterations = policyIterations;
  }

  /**
   * Hashes a password's SHA-256 `digest` with a fresh salt, and zeroes the digest.
   * `address` identifies the requester for fair queuing (see `addressGroup`).
   */
  async store(digest: Uint8Array, address: string): Promise<StoredPasswordOutcome> {
    const salt = randomBytes(SALT_BYTES);
    const iterations = this.#policyIterations();
    const job = { kind: "derive", digest, salt, iterations } as const;
    const outcome = await this.#hashing.run(job, order(address));
    if (outcome.kind === "derived") {
      const stored = formatStoredPassword({ salt, iterations, hash: outcome.hash });
      return { kind: "stored", stored };
    }
    return outcome.kind === "busy" ? outcome : { kind: "failed" };
  }

  /**
   * Finds the stored hash that matches a password's SHA-256 `digest`, and zeroes the digest.
   * Throws AclError MALFORMED_PASSWORD_HASH if a stored hash is invalid.
   */
  async find(
    digest: Uint8Array,
    stored: readonly string[],
    address: string,
  ): Promise<FindPasswordOutcome> {
    const candidates = stored.map(parseStoredPassword);
    const job = { kind: "verify", digest, candidates, paddingIterations: 0 } as const;
    const outcome = await this.#hashing.run(job, order(address));
    if (outcome.kind === "verified")
      return { kind: "found", stored: stored[outcome.index] ?? null };
    return outcome.kind === "busy" ? outcome : { kind: "failed" };
  }
}

function order(address: string): HashingOrder {
  return { lane: "change", address };
}
