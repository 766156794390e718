/**
 * Reads certificate files for outgoing connections (syslog, Vault, the CLI) and for `ferrite certs`. It accepts the
 * same formats as a node's ports do, and returns normalized PEM for OpenSSL.
 */
import { readFileBytes, TextFileError } from "../files/index.ts";
import { readCertificates } from "./certificate-file.ts";
import { AUTHORITY_FILE_BYTES_MAX, REVOCATION_FILE_BYTES_MAX } from "./limits.ts";
import { blocksOf, pemText } from "./pem.ts";
import { hasEncryptedKey, openPrivateKey, type Passphrase } from "./private-key.ts";
import { nameOf, readingError, type RawFile } from "./read-files.ts";

/** A path, with the setting or option that errors name. */
export interface NamedFile {
  /** If empty, errors name only the path. */
  readonly setting: string;
  readonly path: string;
  /** Accepts a pipe; only for files that are read once. Default false. */
  readonly acceptsPipe?: boolean;
}

const KNOWN_LABELS = /^(?:(?:X509 |TRUSTED )?CERTIFICATE|X509 CRL|(?:.+ )?PRIVATE KEY)$/;

/** The trusted CA certificates, in PEM. @throws CertificateError */
export async function readAuthorityFile(file: NamedFile): Promise<readonly string[]> {
  const { certificates } = readCertificates(await read(file), "authority");
  return certificates.map((each) => each.toString());
}

/** A certificate and its chain, in PEM. @throws CertificateError */
export async function readCertificateFile(file: NamedFile): Promise<string> {
  const { certificates } = readCertificates(await read(file), "certificate");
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
  const raw = await read(file);
  const key = openPrivateKey(raw, hasEncryptedKey(raw) ? await passphrase() : null);
  return key.export({ type: "pkcs8", format: "pem" });
}

/** All blocks of a file as PEM, in their original order. @throws CertificateError */
export async function readPemFile(file: NamedFile): Promise<string> {
  const raw = await read(file, REVOCATION_FILE_BYTES_MAX);
  const blocks = blocksOf(raw, "anything", (label) => KNOWN_LABELS.test(label));
  return blocks.map(pemText).join("");
}

async function read(file: NamedFile, bytesMax = AUTHORITY_FILE_BYTES_MAX): Promise<RawFile> {
  const { setting, path, acceptsPipe = false } = file;
  try {
    const options = { bytesMax, name: nameOf(file), acceptsPipe };
    const { bytes } = await readFileBytes(path, options);
    return { setting, path, bytes, isReadableByOthers: false };
  } catch (error) {
    throw error instanceof TextFileError ? readingError(error) : error;
  }
}
