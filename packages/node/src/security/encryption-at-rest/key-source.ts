/**
 * A provider of key-encryption keys. It wraps and unwraps one small secret, the keyring's key. The key-encryption key stays inside
 * the source, and only its ID is stored.
 */

/** The identity to which a wrapped secret is bound. Unwrapping fails under any other. */
export interface WrapContext {
  readonly nodeId: string;
  readonly clusterId: string;
}

export interface WrappedSecret {
  /** local: wrapped with a key from a file or the environment. vault: wrapped inside Vault. */
  readonly by: "local" | "vault";
  /** Identifies the key without revealing it: a fingerprint, or the name and version in Vault. */
  readonly keyId: string;
  /** Base64, or Vault's own text. */
  readonly text: string;
}

export interface KeySource {
  readonly kind: "file" | "environment" | "vault";
  /** For messages: the path, the variable's name, or the address and key in Vault. */
  readonly place: string;
  /** Returns the ID of the current key, or null if only a wrap would reveal it. @throws AtRestError */
  currentKeyId(): Promise<string | null>;
  /** Wraps `secret` with the current key. @throws AtRestError */
  wrap(secret: Uint8Array, context: WrapContext): Promise<WrappedSecret>;
  /** @throws AtRestError; `WRONG_KEY` when the source does not have the key it was wrapped with. */
  unwrap(wrapped: WrappedSecret, context: WrapContext): Promise<Uint8Array>;
}

/** The associated data of every wrap. The separators are unambiguous because IDs never contain a zero byte. */
export function contextBytes(context: WrapContext): Buffer {
  return Buffer.from(`ferrite at rest keyring 1\0${context.clusterId}\0${context.nodeId}`);
}
