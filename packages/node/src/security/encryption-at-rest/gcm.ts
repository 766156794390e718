/** AES-256-GCM for the keyring and its key. The tag follows the ciphertext. */
import { createCipheriv, createDecipheriv } from "node:crypto";

export const NONCE_BYTES = 12;
const TAG_BYTES = 16;

export function encrypt(
  key: Uint8Array,
  nonce: Uint8Array,
  associated: Buffer,
  plain: Uint8Array,
): Buffer {
  const cipher = createCipheriv("aes-256-gcm", key, nonce).setAAD(associated);
  return Buffer.concat([cipher.update(plain), cipher.final(), cipher.getAuthTag()]);
}

/** Returns null if a length is wrong or authentication fails. GCM gives no further detail. */
export function decrypt(
  key: Uint8Array,
  nonce: Uint8Array,
  associated: Buffer,
  sealed: Buffer,
): Buffer | null {
  if (nonce.length !== NONCE_BYTES || sealed.length <= TAG_BYTES) return null;
  try {
    const decipher = createDecipheriv("aes-256-gcm", key, nonce, { authTagLength: TAG_BYTES });
    decipher.setAAD(associated).setAuthTag(sealed.subarray(-TAG_BYTES));
    return Buffer.concat([decipher.update(sealed.subarray(0, -TAG_BYTES)), decipher.final()]);
  } catch {
    return null;
  }
}
