/**
 * Caches recently verified passwords, so that a repeated login costs microseconds. Each key is an HMAC of the password's SHA-256
 * under a per-process secret. An entry is useless without the secret, and even with it an attacker must still guess the password.
 *
 * An entry refers to the randomly salted hash that matched and is valid while the user has that hash. Removing the password therefore
 * invalidates the entry, while changes to other users do not.
 */
import { createHmac, randomBytes } from "node:crypto";
import type { User } from "@ferrite/acl";
import { LRUCache } from "lru-cache";

const SECRET_BYTES = 32;

export class CredentialCache {
  readonly #secret = randomBytes(SECRET_BYTES);
  /** Maps an HMAC to the stored hash that matched. */
  readonly #entries: LRUCache<string, string> | null;

  /** An `entriesMax` of 0 disables the cache. Unlike `max`, a size limit allocates nothing in advance. */
  constructor(entriesMax: number) {
    this.#entries =
      entriesMax === 0 ? null : new LRUCache({ maxSize: entriesMax, sizeCalculation: () => 1 });
  }

  clear(): void {
    this.#entries?.clear();
  }

  /** Returns the stored hash that this digest matched earlier, if the user still has it. */
  find(user: User, digest: Uint8Array): string | undefined {
    const key = this.key(String(user.id), digest);
    const stored = this.#entries?.get(key);
    if (stored === undefined || user.passwords.includes(stored)) return stored;
    this.#entries?.delete(key);
    return undefined;
  }

  remember(userId: number, digest: Uint8Array, stored: string): void {
    this.#entries?.set(this.key(String(userId), digest), stored);
  }

  /** Identifies a password within `scope` without revealing anything about it. */
  key(scope: string, digest: Uint8Array): string {
    const hmac = createHmac("sha256", this.#secret).update(digest).update(scope, "latin1");
    return hmac.digest("base64");
  }
}
