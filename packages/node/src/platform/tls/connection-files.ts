/**
 * Reads certificate files for outgoing connections (syslog, Vault, the CLI) and for `ferrite certs`. It accepts the
 * same formats as a node's ports do, and returns normalized PEM for OpenSSL.
 */
import { readCertificates } from "./certificate-file.ts";
import { REVOCATION_FILE_BYTES_MAX } from "./limits.ts";
import { blocksOf, pemText } from "./pem.ts";
import { hasEncryptedKey, openPrivateKey, type Passphrase } from "./private-key.ts";
import { readRawFile, type NamedFile } from "./read-files.ts";

const KNOWN_LABELS = /^(?:(?:X509 |TRUSTED )?CERTIFICATE|X509 CRL|(?:.+ )?PRIVATE KEY)$/;

/** The trusted CA certificates, in PEM. @throws CertificateError */
export async function readAuthorityFile(file: NamedFile): Promise<readonly string[]> {
  const { certificates } = readCertificates(await readRawFile(file), "authority");
  return certificates.map((each) => each.toString());
}

/** A certificate and its chain, in PEM. @throws CertificateError */
export async function readCertificateFile(file: NamedFile): Promise<string> {
  const { certificates } = readCertificates(await readRawFile(file), "certificate");
  return certificates.map((each) => each.toString()).join("");
}

/**
 * The decrypted key, in PEM. `passphrase` is called only for an encrypted key. @throws CertificateError, or any error
 * of `passphrase`
 */
export async function readKeyFile(
  file: NamedFile,
  passphrase: () => Promise<Passphrase>,
): Promise<string> {
  const raw = await readRawFile(file);
  const key = openPrivateKey(raw, hasEncryptedKey(raw) ? await passphrase() : null);
  return key.export({ type: "pkcs8", format: "pem" });
}

/** All blocks of a file as PEM, in their original order. @throws CertificateError */
export async function readPemFile(file: NamedFile): Promise<string> {
  const raw = await readRawFile(file, REVOCATION_FILE_BYTES_MAX);
  const blocks = blocksOf(raw, "anything", (label) => KNOWN_LABELS.test(label));
  return blocks.map(pemText).join("");
}
