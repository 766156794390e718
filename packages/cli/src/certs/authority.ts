/** A cluster's certificate authority (CA): a self-signed certificate that signs node and client certificates. */
import {
  KeyObject,
  createPrivateKey,
  createPublicKey,
  webcrypto,
  X509Certificate,
} from "node:crypto";
import * as x509 from "./x509.ts";
import { CertificateError } from "./errors.ts";
import {
  generateKeys,
  importSigningKey,
  signingAlgorithmOf,
  isEncrypted,
  openPrivateKey,
  type KeyAlgorithm,
  type SigningAlgorithm,
} from "./keys.ts";
import { shortPath } from "../terminal/paths.ts";
import { readPasswordFile } from "../connection/password-file.ts";
import type { World } from "../world.ts";
import { readPemIfThere } from "./certificate-files.ts";
import { layoutOf, type DirectoryLayout, type CertificatePair } from "./directory-layout.ts";

export interface OpenedAuthority {
  readonly layout: DirectoryLayout;
  /** Contains the decrypted key, which must never be written to disk. */
  readonly pair: CertificatePair;
  readonly signer: SigningAuthority;
  /** SHA-256 of the certificate, lower-case hex. */
  readonly fingerprint: string;
}

/**
 * Opens the CA of a directory for signing, and obtains the passphrase of an encrypted key. @throws CertificateError badAuthority,
 * badPassphrase, fileSystem; CliError for an unusable passphrase file
 */
export async function openAuthorityIn(
  world: World,
  directory: string,
  passphraseFile: string | undefined,
): Promise<OpenedAuthority> {
  const layout = layoutOf(directory);
  const { certFile, keyFile } = layout.authority;
  const certificatePem = await readAuthorityFile(world, certFile, directory);
  const keyPem = await readAuthorityFile(world, keyFile, directory);
  const shownFile = shortPath(world.workingDirectory, keyFile);
  const passphrase = await passphraseOf(world, shownFile, keyPem, passphraseFile);
  const key = openPrivateKey(keyPem, passphrase, shownFile);
  const privateKeyPem = key.export({ type: "pkcs8", format: "pem" });
  const pair = { certificatePem, privateKeyPem };
  const signer = await openAuthority(pair);
  return { layout, pair, signer, fingerprint: fingerprintOf(certificatePem) };
}

export function fingerprintOf(certificatePem: string): string {
  return new X509Certificate(certificatePem).fingerprint256.replaceAll(":", "").toLowerCase();
}

async function readAuthorityFile(world: World, path: string, directory: string): Promise<string> {
  const pem = await readPemIfThere(path);
  if (pem !== null) return pem;
  const [file, folder] = [path, directory].map((each) => shortPath(world.workingDirectory, each));
  throw new CertificateError(
    "badAuthority",
    `There is no ${file}. Create the CA first: ferrite certs init --out ${folder}. If the CA is ` +
      "stored elsewhere, specify its directory with --ca-dir. If its key was discarded, nothing " +
      "can be signed.",
  );
}

async function passphraseOf(
  world: World,
  keyFile: string,
  keyPem: string,
  passphraseFile: string | undefined,
): Promise<string | null> {
  if (!isEncrypted(keyPem)) {
    if (passphraseFile !== undefined) {
      world.complain(
        `ferrite: note: ${keyFile} is not encrypted; --ca-passphrase-file is not needed`,
      );
    }
    return null;
  }
  if (passphraseFile !== undefined) return (await readPasswordFile(world, passphraseFile)).text;
  if (world.input.isTerminal) return world.input.readHidden(`Passphrase of ${keyFile}: `);
  throw new CertificateError(
    "badPassphrase",
    `${keyFile} is encrypted, and there is no terminal to prompt for its passphrase: supply it ` +
      "with --ca-passphrase-file.",
  );
}

/** Signed certificates start this long in the past, so that a machine whose clock is behind accepts them. */
export const BACKDATE_MS: number = 5 * 60 * 1000;
export const DAY_MS: number = 24 * 60 * 60 * 1000;
export const AUTHORITY_DAYS_DEFAULT = 3650;
/** A century. Later dates risk problems with parsers that use two-digit years. */
export const DAYS_MAX = 36_500;
const SERIAL_BYTES = 16;

export interface AuthorityOptions {
  /**
   * The common name, which TLS libraries show in errors. The default is "Ferrite cluster authority" plus random digits,
   * because CAs in one bundle are distinguished by name.
   */
  readonly name?: string;
  /** Default ECDSA P-256. */
  readonly algorithm?: KeyAlgorithm;
  /** The validity period. Default 3650. */
  readonly days?: number;
  /** Unix ms from which validity counts; default the current time. */
  readonly nowMs?: number;
}

/**
 * Creates a key and a self-signed CA certificate that may sign only leaf certificates (path length 0).
 * @throws CertificateError badArgument
 */
export async function createAuthority(options: AuthorityOptions = {}): Promise<CertificatePair> {
  const days = checkDays(options.days ?? AUTHORITY_DAYS_DEFAULT);
  const nowMs = options.nowMs ?? Date.now();
  const keys = await generateKeys(options.algorithm);
  const serialNumber = randomSerial();
  const name = [{ CN: [options.name ?? `Ferrite cluster authority ${serialNumber.slice(-6)}`] }];
  const certificate = await x509.X509CertificateGenerator.createSelfSigned(
    {
      serialNumber,
      name,
      notBefore: new Date(nowMs - BACKDATE_MS),
      notAfter: new Date(nowMs + days * DAY_MS),
      keys,
      signingAlgorithm: signingAlgorithmOf(keys.privateKey),
      extensions: [
        new x509.BasicConstraintsExtension(true, 0, true),
        new x509.KeyUsagesExtension(
          x509.KeyUsageFlags.keyCertSign | x509.KeyUsageFlags.cRLSign,
          true,
        ),
        await x509.SubjectKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
        await x509.AuthorityKeyIdentifierExtension.create(keys.publicKey, false, webcrypto),
      ],
    },
    webcrypto,
  );
  return { certificatePem: pemOf(certificate), privateKeyPem: pemOfKey(keys.privateKey) };
}

/** A CA that has been parsed and validated for signing. */
export interface SigningAuthority {
  readonly certificate: x509.X509Certificate;
  readonly signingKey: webcrypto.CryptoKey;
  readonly signingAlgorithm: SigningAlgorithm;
}

/**
 * Parses a CA from PEM, and checks that the certificate is marked as a CA and matches the key.
 * @throws CertificateError badAuthority
 */
export async function openAuthority(pair: CertificatePair): Promise<SigningAuthority> {
  let certificate: x509.X509Certificate;
  let key: KeyObject;
  try {
    certificate = new x509.X509Certificate(pair.certificatePem);
    key = createPrivateKey(pair.privateKeyPem);
  } catch (cause) {
    throw new CertificateError("badAuthority", "The CA certificate or key is not valid PEM.", {
      cause,
    });
  }
  if (certificate.getExtension(x509.BasicConstraintsExtension)?.ca !== true) {
    throw new CertificateError(
      "badAuthority",
      `"${certificate.subject}" is not a certificate authority.`,
    );
  }
  const publicKeyOfKey = createPublicKey(key).export({ type: "spki", format: "der" });
  if (!publicKeyOfKey.equals(Buffer.from(certificate.publicKey.rawData))) {
    throw new CertificateError(
      "badAuthority",
      `The key does not belong to the certificate "${certificate.subject}".`,
    );
  }
  const signingKey = await importSigningKey(key);
  return { certificate, signingKey, signingAlgorithm: signingAlgorithmOf(signingKey) };
}

/** PEM text with a final newline. */
export function pemOf(certificate: x509.X509Certificate): string {
  return `${certificate.toString("pem").trimEnd()}\n`;
}

/** PKCS 8, without a passphrase. */
export function pemOfKey(privateKey: webcrypto.CryptoKey): string {
  return KeyObject.from(privateKey).export({ type: "pkcs8", format: "pem" });
}

/**
 * A positive, unpredictable serial number of 16 bytes (RFC 5280, 4.1.2.2). One bit is always set to keep the length
 * fixed.
 */
export function randomSerial(): string {
  const bytes = webcrypto.getRandomValues(new Uint8Array(SERIAL_BYTES));
  bytes[0] = ((bytes[0] ?? 0) & 0x7f) | 0x40;
  return Buffer.from(bytes).toString("hex");
}

/** @throws CertificateError badArgument unless `days` is a whole number in 1..36500. */
export function checkDays(days: number): number {
  if (!Number.isInteger(days) || days < 1 || days > DAYS_MAX) {
    throw new CertificateError(
      "badArgument",
      `The validity must be a whole number of days from 1 to ${DAYS_MAX}, not ${days}.`,
    );
  }
  return days;
}
