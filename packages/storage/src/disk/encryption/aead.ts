/**
 * AES-256-GCM, the only cipher for encryption at rest. A nonce must never be reused under the same key. Each caller documents how it
 * guarantees that.
 */
import {
  createCipheriv,
  createDecipheriv,
  type CipherGCM,
  type DecipherGCM,
  type KeyObject,
} from "node:crypto";

export const nonceBytes = 12;
export const tagBytes = 16;

const cipherName = "aes-256-gcm";

export interface AeadParameters {
  readonly key: Uint8Array | KeyObject;
  readonly nonce: Uint8Array;
  /** Additional authenticated data. It is not stored in the message, and must be identical for decryption. */
  readonly aad: Uint8Array;
}

export function beginEncryption(parameters: AeadParameters): CipherGCM {
  const cipher = createCipheriv(cipherName, parameters.key, parameters.nonce, {
    authTagLength: tagBytes,
  });
  cipher.setAAD(parameters.aad);
  return cipher;
}

export function beginDecryption(parameters: AeadParameters, tag: Uint8Array): DecipherGCM {
  const decipher = createDecipheriv(cipherName, parameters.key, parameters.nonce, {
    authTagLength: tagBytes,
  });
  decipher.setAAD(parameters.aad);
  decipher.setAuthTag(tag);
  return decipher;
}

/** Finishes decryption, and returns whether the tag authenticates the data. */
export function isAuthentic(decipher: DecipherGCM): boolean {
  try {
    decipher.final();
    return true;
  } catch {
    // `final` throws only if the tag does not match.
    return false;
  }
}

/** Returns the ciphertext, which is as long as `plain`, followed by its tag. */
export function seal(parameters: AeadParameters, plain: Uint8Array): Uint8Array {
  const cipher = beginEncryption(parameters);
  const sealed = new Uint8Array(plain.length + tagBytes);
  sealed.set(cipher.update(plain), 0);
  cipher.final();
  sealed.set(cipher.getAuthTag(), plain.length);
  return sealed;
}

/** Returns the plaintext, or null if the key, nonce, AAD or any byte differs from what `seal` used. */
export function unseal(parameters: AeadParameters, sealed: Uint8Array): Uint8Array | null {
  if (sealed.length < tagBytes) {
    return null;
  }
  const bodyEnd = sealed.length - tagBytes;
  const decipher = beginDecryption(parameters, sealed.subarray(bodyEnd));
  const plain = decipher.update(sealed.subarray(0, bodyEnd));
  return isAuthentic(decipher)
    ? new Uint8Array(plain.buffer, plain.byteOffset, plain.length)
    : null;
}
