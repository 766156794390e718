/** Private keys as PEM text, optionally encrypted with a passphrase (PKCS 8, AES-256-CBC, PBKDF2). */
import { createPrivateKey, type KeyObject } from "node:crypto";
import { CertificateError } from "./errors.ts";

const CIPHER = "aes-256-cbc";

export function isEncrypted(pem: string): boolean {
  // The second pattern is OpenSSL's legacy format.
  return /-----BEGIN ENCRYPTED PRIVATE KEY-----|Proc-Type: 4,ENCRYPTED/.test(pem);
}

/** Returns the key unchanged if `passphrase` is null. */
export function encryptKey(pem: string, passphrase: string | null): string {
  if (passphrase === null) return pem;
  const key = createPrivateKey(pem);
  return key.export({ type: "pkcs8", format: "pem", cipher: CIPHER, passphrase });
}

/**
 * `where` names the key in errors, which never contain key material.
 * @throws CertificateError badPassphrase, badKey
 */
export function openPrivateKey(pem: string, passphrase: string | null, where: string): KeyObject {
  const encrypted = isEncrypted(pem);
  if (encrypted && passphrase === null) {
    throw new CertificateError("badPassphrase", `${where} is encrypted: its passphrase is needed.`);
  }
  try {
    return createPrivateKey(encrypted ? { key: pem, passphrase: passphrase ?? "" } : pem);
  } catch (cause) {
    if (encrypted) {
      throw new CertificateError("badPassphrase", `The passphrase of ${where} is wrong.`, {
        cause,
      });
    }
    throw new CertificateError("badKey", `${where} is not a private key in PEM.`, { cause });
  }
}
