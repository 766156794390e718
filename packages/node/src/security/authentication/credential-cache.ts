/**
 * Passwords that were found right lately, so that a client that comes again costs microseconds. What is remembered is
 * a digest keyed with a secret of this process: worthless in a memory dump without the secret, and elsewhere with it
 * unless the password's SHA-256 is guessed.
 *
 * An entry names the stored form that fitted, whose salt is random, and counts as long as the user has that form: it goes
 * with the password (S09), and a change of somebody else does not make everybody's next login slow.
 */
import { createHmac, randomBytes } from "node:crypto";
import type { User } from "@ferrite/acl";

const SECRET_BYTES = 32;

export class CredentialCache {
  readonly #secret = randomBytes(SECRET_BYTES);
  readonly #entriesMax: number;
  /** Keyed digest to the stored form that fitted, in the order of their last use, oldest first. */
  readonly #entries = new Map<string, string>();

  /** `entriesMax`: 0 remembers nothing. */
  constructor(entriesMax: number) {
    this.#entriesMax = entriesMax;
  }

  get size(): number {
    return this.#entries.size;
  }

  clear(): void {
    this.#entries.clear();
  }

  /** The stored form that this was found to fit, if the user still has it. */
  find(user: User, digest: Uint8Array): string | undefined {
    const key = this.key(String(user.id), digest);
    const stored = this.#entries.get(key);
    if (stored === undefined) return undefined;
    this.#entries.delete(key);
    if (!user.passwords.includes(stored)) return undefined;
    this.#entries.set(key, stored);
    return stored;
  }

  remember(userId: number, digest: Uint8Array, stored: string): void {
    this.#entries.set(this.key(String(userId), digest), stored);
    if (this.#entries.size <= this.#entriesMax) return;
    const oldest = this.#entries.keys().next();
    if (oldest.done !== true) this.#entries.delete(oldest.value);
  }

  /** A name for "this password for that", which says nothing about the password. */
  key(scope: string, digest: Uint8Array): string {
    const hmac = createHmac("sha256", this.#secret).update(digest).update(scope, "latin1");
    return hmac.digest("base64");
  }
}
