/** Adapts the hashing thread to the PasswordWork interface of the ACL engine. */
import type { PasswordWork } from "@ferrite/acl";
import type { PasswordHasher } from "../authentication/password-hasher.ts";

/** The hashing thread was busy or failed. The message is an error reply for the client. */
export class HashingUnavailable extends Error {
  constructor(kind: "busy" | "failed") {
    super(
      kind === "busy"
        ? "ERR too many passwords are being hashed, try again later; nothing was changed"
        : "ERR the password could not be hashed; nothing was changed",
    );
    this.name = "HashingUnavailable";
  }
}

/** The hashing queue is fair per address. ACL changes come from authenticated clients and share this pseudo-address. */
const ADDRESS = "rules";

/** The returned methods reject with HashingUnavailable if the thread is busy or has failed. */
export function passwordWork(hasher: PasswordHasher, nowMs: () => number): PasswordWork {
  return {
    nowMs,
    hash: async (digest) => {
      const outcome = await hasher.store(digest, ADDRESS);
      if (outcome.kind !== "stored") throw new HashingUnavailable(outcome.kind);
      return outcome.stored;
    },
    verify: async (digest, stored) => {
      const outcome = await hasher.find(digest, [stored], ADDRESS);
      if (outcome.kind !== "found") throw new HashingUnavailable(outcome.kind);
      return outcome.stored !== null;
    },
  };
}
