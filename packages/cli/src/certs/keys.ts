/** Generates, imports, encrypts and names private keys. */
import { webcrypto, createPrivateKey, type KeyObject } from "node:crypto";
import { CertificateError } from "./errors.ts";

const CIPHER = "aes-256-cbc";

export function isEncrypted(pem: string): boolean {
  // The second pattern is OpenSSL's legacy format.
  return /-----BEGIN ENCRYPTED PRIVATE KEY-----|Proc-Type: 4,ENCRYPTED/.test(pem);
}

/**
 * Private keys as PEM text, optionally encrypted with a passphrase (PKCS 8, AES-256-CBC, PBKDF2). Returns the key unchanged if
 * `passphrase` is null.
 */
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

/**
 * The supported key algorithms. The default is ECDSA P-256, which has small handshakes and works with every TLS
 * library. SHA-1 and RSA below 2048 bits are not supported.
 */
export const KEY_ALGORITHMS = [
  "ecdsa-p256",
  "ecdsa-p384",
  "rsa-2048",
  "rsa-3072",
  "rsa-4096",
  "ed25519",
] as const;

export type KeyAlgorithm = (typeof KEY_ALGORITHMS)[number];

export const KEY_ALGORITHM_DEFAULT: KeyAlgorithm = "ecdsa-p256";

type KeyParameters = webcrypto.RsaHashedKeyGenParams | webcrypto.EcKeyGenParams | { name: string };
/** The WebCrypto parameters for signing with a key. */
export type SigningAlgorithm = { readonly name: string; readonly hash?: string };

const RSA = "RSASSA-PKCS1-v1_5";
const RSA_PUBLIC_EXPONENT: Uint8Array<ArrayBuffer> = new Uint8Array([1, 0, 1]);
/** Larger keys sign so slowly that handshakes could be used for denial of service. */
const RSA_BITS_MAX = 8192;
const RSA_BITS_MIN = 2048;

function rsa(modulusLength: number): KeyParameters {
  return { name: RSA, modulusLength, publicExponent: RSA_PUBLIC_EXPONENT, hash: "SHA-256" };
}

const PARAMETERS: Readonly<Record<KeyAlgorithm, KeyParameters>> = {
  "ecdsa-p256": { name: "ECDSA", namedCurve: "P-256" },
  "ecdsa-p384": { name: "ECDSA", namedCurve: "P-384" },
  "rsa-2048": rsa(2048),
  "rsa-3072": rsa(3072),
  "rsa-4096": rsa(4096),
  ed25519: { name: "Ed25519" },
};

/** Generates a key pair with an exportable private key. */
export async function generateKeys(
  algorithm: KeyAlgorithm = KEY_ALGORITHM_DEFAULT,
): Promise<webcrypto.CryptoKeyPair> {
  const parameters = PARAMETERS[algorithm];
  const keys = await webcrypto.subtle.generateKey(parameters, true, ["sign", "verify"]);
  return keys as webcrypto.CryptoKeyPair;
}

/** P-384 signs with SHA-384, and Ed25519 has a built-in hash. */
export function signingAlgorithmOf(key: webcrypto.CryptoKey): SigningAlgorithm {
  const { name, namedCurve } = key.algorithm as webcrypto.EcKeyAlgorithm;
  if (name === "Ed25519") return { name };
  return { name, hash: namedCurve === "P-384" ? "SHA-384" : "SHA-256" };
}

/**
 * Imports a private key for signing certificates.
 * @throws CertificateError badAuthority for an unsupported algorithm
 */
export async function importSigningKey(key: KeyObject): Promise<webcrypto.CryptoKey> {
  const bytes = key.export({ type: "pkcs8", format: "der" });
  return webcrypto.subtle.importKey("pkcs8", bytes, importParameters(key), false, ["sign"]);
}

function importParameters(key: KeyObject): KeyParameters | webcrypto.RsaHashedImportParams {
  const bits = key.asymmetricKeyDetails?.modulusLength ?? 0;
  const isRsa = key.asymmetricKeyType === "rsa";
  if (isRsa && bits >= RSA_BITS_MIN && bits <= RSA_BITS_MAX) return { name: RSA, hash: "SHA-256" };
  const algorithm = algorithmOfKey(key);
  if (algorithm !== null) return PARAMETERS[algorithm];
  throw new CertificateError(
    "badAuthority",
    `The CA key is ${keyName(key)}; it must be ECDSA P-256 or P-384, RSA of 2048 to 8192 bits, ` +
      "or Ed25519.",
  );
}

/** The display name of a key's algorithm, such as "ECDSA P-256" or "RSA 3072". */
export function keyName(key: KeyObject): string {
  const details = key.asymmetricKeyDetails;
  switch (key.asymmetricKeyType) {
    case "ec":
      return `ECDSA ${CURVE_NAMES[details?.namedCurve ?? ""] ?? details?.namedCurve ?? ""}`.trim();
    case "rsa":
    case "rsa-pss":
      return `${key.asymmetricKeyType === "rsa" ? "RSA" : "RSA-PSS"} ${details?.modulusLength ?? ""}`;
    case "ed25519":
      return "Ed25519";
    default:
      return key.asymmetricKeyType ?? "unknown";
  }
}

const CURVE_NAMES: Readonly<Record<string, string>> = {
  prime256v1: "P-256",
  secp384r1: "P-384",
  secp521r1: "P-521",
};

/** The `--algorithm` value for a key, or null if Ferrite cannot generate such keys. */
export function algorithmOfKey(key: KeyObject): KeyAlgorithm | null {
  // The value for "ECDSA P-256" is ecdsa-p256.
  const name = keyName(key).toLowerCase().replace("p-", "p").replace(" ", "-");
  return KEY_ALGORITHMS.find((algorithm) => algorithm === name) ?? null;
}
