/**
 * Converts the ACL SETUSER rules `>password`, `<password`, `#sha256` and `!sha256` to salted hashes before they are proposed.
 * The hashing thread runs these jobs ahead of logins.
 */
import { randomBytes } from "node:crypto";
import { formatStoredPassword, parseStoredPassword, type PasswordWork } from "@ferrite/acl";
import type { Hashing, HashingOrder, HashingOutcome } from "./hashing/hashing-service.ts";

/** The hashing thread was busy or failed. The message is an error reply for the client. */
export class HashingUnavailable extends Error {
  override readonly name = "HashingUnavailable";

  constructor(kind: HashingOutcome["kind"]) {
    super(
      kind === "busy"
        ? "ERR too many passwords are being hashed, try again later; nothing was changed"
        : "ERR the password could not be hashed; nothing was changed",
    );
  }
}

/** The hashing queue is fair per address. ACL changes come from authenticated clients and share this pseudo-address. */
const ORDER: HashingOrder = { lane: "change", address: "rules" };
const SALT_BYTES = 16;

export class PasswordHasher {
  readonly #hashing: Hashing;
  readonly #policyIterations: () => number;

  constructor(hashing: Hashing, policyIterations: () => number) {
    this.#hashing = hashing;
    this.#policyIterations = policyIterations;
  }

  /** The returned methods zero the digest. They reject with HashingUnavailable if the thread is busy or has failed. */
  work(nowMs: () => number): PasswordWork {
    return {
      nowMs,
      hash: async (digest) => {
        const salt = randomBytes(SALT_BYTES);
        const iterations = this.#policyIterations();
        const outcome = await this.#hashing.run(
          { kind: "derive", digest, salt, iterations },
          ORDER,
        );
        if (outcome.kind !== "derived") throw new HashingUnavailable(outcome.kind);
        return formatStoredPassword({ salt, iterations, hash: outcome.hash });
      },
      verify: async (digest, stored) => {
        const candidates = [parseStoredPassword(stored)];
        const job = { kind: "verify", digest, candidates, paddingIterations: 0 } as const;
        const outcome = await this.#hashing.run(job, ORDER);
        if (outcome.kind !== "verified") throw new HashingUnavailable(outcome.kind);
        return outcome.index === 0;
      },
    };
  }
}
