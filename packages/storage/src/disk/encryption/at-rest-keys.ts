/**
 * The keys for encryption at rest. The node stores them wrapped with a key-encryption key
 * (packages/node/src/security/encryption-at-rest). This package sees them unwrapped and only in memory, and may pass them to a worker.
 *
 *   key-encryption key (file, environment, Vault)  -> node keys (this file) -> one data key per file -> file contents
 */

/** AES-256. */
export const atRestKeyBytes = 32;

/** A node key, which wraps the data keys of files. */
export interface AtRestKey {
  /** Identifies the key in file headers. IDs start at 1 and are never reused. */
  readonly id: number;
  /** `atRestKeyBytes` long. */
  readonly bytes: Uint8Array;
}

/** Plain data, so that structured cloning can send it to the log's thread. */
export interface AtRestKeys {
  /** Part of every file's identity, so that another node's files cannot be decrypted. */
  readonly nodeId: string;
  /** The key for new files. */
  readonly current: AtRestKey;
  /** Earlier keys that existing files may still need. */
  readonly older: readonly AtRestKey[];
  /** Whether unencrypted files are accepted. This holds only until a node that enabled encryption has rewritten them all. */
  readonly acceptsPlainFiles: boolean;
}
