/**
 * Files that are not those of a node's ports: for connections to a syslog server, to Vault, from the command line to a node,
 * and whatever `ferrite certs` is given. They are read in the same way, and handed on in the one form that OpenSSL knows.
 */
import { readFileBytes, TextFileError } from "../files/index.ts";
import { readCertificates } from "./certificate-file.ts";
import { AUTHORITY_FILE_BYTES_MAX, REVOCATION_FILE_BYTES_MAX } from "./limits.ts";
import { blocksOf, pemText } from "./pem.ts";
import { hasEncryptedKey, openPrivateKey, type Passphrase } from "./private-key.ts";
import { nameOf, readingError, type RawFile } from "./read-files.ts";

/** How errors name a file: by a setting or an option, and its path. */
export interface NamedFile {
  /** Empty: by its path alone. */
  readonly setting: string;
  readonly path: string;
  /** Whether a pipe will do: for what is read once. Default false. */
  readonly acceptsPipe?: boolean;
}

const KNOWN_LABELS = /^(?:(?:X509 |TRUSTED )?CERTIFICATE|X509 CRL|(?:.+ )?PRIVATE KEY)$/;

/** The authorities that may have signed the other side's certificate, in PEM. @throws CertificateError */
export async function readAuthorityFile(file: NamedFile): Promise<readonly string[]> {
  const { certificates } = readCertificates(await read(file), "authority");
  return certificates.map((each) => each.toString());
}

/** The own certificate with those above it, in PEM. @throws CertificateError */
export async function readCertificateFile(file: NamedFile): Promise<string> {
  const { certificates } = readCertificates(await read(file), "certificate");
  return certificates.map((each) => each.toString()).join("");
}

/**
 * The key in PEM, open. `passphrase` is asked for one that is encrypted.
 * @throws CertificateError; what `passphrase` throws
 */
export async function readKeyFile(
  file: NamedFile,
  passphrase: () => Promise<Passphrase>,
): Promise<string> {
  const raw = await read(file);
  const key = openPrivateKey(raw, hasEncryptedKey(raw) ? await passphrase() : null);
  return key.export({ type: "pkcs8", format: "pem" }) as string;
}

/** Everything in a file of certificates, keys and lists, in PEM and in its order. @throws CertificateError */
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
