/**
 * Formats key names for audit records. Names can contain sensitive data such as email addresses or session IDs, so they are hashed by
 * default. Equal names have equal hashes on all nodes, which allows searching for a key.
 *
 * The hash is an HMAC, because anyone could test guessable names ("user:1") against a plain hash. Its key is in no record: it comes
 * from `audit-key-file`, or from the replicated state, which holds the names anyway. Until the cluster has one, each process has its own.
 * Truncating to 128 bits keeps records short and collisions negligible.
 */
import { createHmac, randomBytes } from "node:crypto";
import type { AuditKeyPolicy } from "../../config/table/audit-settings.ts";
import type { ChainKey } from "./chain-key.ts";
import { KEYS_PER_RECORD_MAX, TEXT_LIMITS } from "./limits.ts";
import { readableText } from "./readable-text.ts";

const HASH_DIGITS = 32;

export interface ShownKeys {
  readonly keys: readonly string[] | null;
  readonly moreKeys: number;
}

export class KeyNames {
  policy: AuditKeyPolicy;
  readonly #secret: () => Uint8Array | string;

  constructor(policy: AuditKeyPolicy, key: ChainKey | null, clusterKey: () => string | undefined) {
    const ownKey = randomBytes(32);
    this.policy = policy;
    this.#secret = () => key?.keyNames ?? clusterKey() ?? ownKey;
  }

  show(names: readonly string[] | undefined): ShownKeys {
    if (names === undefined || this.policy === "none") return { keys: null, moreKeys: 0 };
    const shown = (name: string): string =>
      this.policy === "hash" ? this.hash(name) : readableText(name, TEXT_LIMITS.key);
    const keys = names.slice(0, KEYS_PER_RECORD_MAX).map(shown);
    return { keys, moreKeys: names.length - keys.length };
  }

  /** Returns the form of `name`, a byte string, that records contain under the "hash" policy. */
  hash(name: string): string {
    const digest = createHmac("sha256", this.#secret()).update(Buffer.from(name, "latin1"));
    return `hmac:${digest.digest("hex").slice(0, HASH_DIGITS)}`;
  }
}
