/** What commands, INFO and metrics see of encryption at rest on this node. */
import type { ClientView } from "../client/client-view.ts";

export interface FileCount {
  readonly files: number;
  readonly bytes: number;
}

export interface AtRestStatus {
  readonly enabled: boolean;
  /** The source of the key-encryption key; null if encryption is off. */
  readonly source: "file" | "environment" | "vault" | null;
  /** Identifies the key-encryption key that wraps the keyring, without revealing it. */
  readonly keyEncryptionKeyId: string | null;
  /** Newest first. New files use the first key. */
  readonly nodeKeyIds: readonly number[];
  /** Whether files are being re-encrypted or waiting for it. */
  readonly isRewriting: boolean;
  /** Files encrypted with the newest node key. */
  readonly encrypted: FileCount;
  /** Files encrypted with an older node key. */
  readonly outdated: FileCount;
  /** Unencrypted files. */
  readonly plain: FileCount;
  /** Why re-encryption makes no progress; otherwise null. */
  readonly failure: string | null;
  /** Why the key-encryption key is unusable, which would prevent a restart; otherwise null. */
  readonly keyFailure: string | null;
  /** The number of keyring rewraps since startup. */
  readonly rewraps: number;
  readonly rewrapFailures: number;
}

export interface AtRestView {
  /** The cached status. File counts are refreshed during re-encryption, and by `look`. */
  status(): AtRestStatus;
  /** Recounts the files. */
  look(): Promise<AtRestStatus>;
  /** Wraps the keyring with the current key-encryption key. Resolves to an error text, or null when done. */
  rewrap(client: ClientView | null): Promise<string | null>;
  /**
   * Creates a node key for new files, and re-encrypts older files in the background. Resolves to an error text, or null
   * once that has started.
   */
  rotate(client: ClientView | null): Promise<string | null>;
}

const NONE: FileCount = { files: 0, bytes: 0 };
const STATUS: AtRestStatus = {
  enabled: false,
  source: null,
  keyEncryptionKeyId: null,
  nodeKeyIds: [],
  isRewriting: false,
  encrypted: NONE,
  outdated: NONE,
  plain: NONE,
  failure: null,
  keyFailure: null,
  rewraps: 0,
  rewrapFailures: 0,
};
const REFUSAL = "nothing is encrypted on this node (at-rest-encryption)";

/** The view of a node that encrypts nothing. */
export const AT_REST_OFF: AtRestView = {
  status: () => STATUS,
  look: () => Promise.resolve(STATUS),
  rewrap: () => Promise.resolve(REFUSAL),
  rotate: () => Promise.resolve(REFUSAL),
};
