/**
 * Reads the raw certificate files for one kind of connection (clients, peers or syslog), with a digest that detects
 * changes.
 */
import { createHash, webcrypto } from "node:crypto";
import { join } from "node:path";
import {
  readDirectory,
  readFileBytes,
  TextFileError,
  type TextFileErrorCode,
} from "../files/index.ts";
import { CertificateError, certificateError } from "./errors.ts";
import type { CertificateErrorCode, CertificateProblem } from "./errors.ts";
import {
  AUTHORITY_FILE_BYTES_MAX,
  AUTHORITY_FILES_MAX,
  FILE_BYTES_MAX,
  REVOCATION_FILE_BYTES_MAX,
} from "./limits.ts";
import type { CredentialSource } from "./source.ts";

const READABLE_BY_OTHERS = 0o004;

/** A path, with the setting or option that errors name. */
export interface NamedFile {
  /** If empty, errors name only the path. */
  readonly setting: string;
  readonly path: string;
  /** Accepts a pipe; only for files that are read once. Default false. */
  readonly acceptsPipe?: boolean;
}

export interface RawFile extends NamedFile {
  readonly bytes: Buffer;
  readonly isReadableByOthers: boolean;
  /** The file is from a CA directory, which may hold other files too. Default false. */
  readonly isFromDirectory?: boolean;
}

export interface RawFiles {
  readonly cert: RawFile;
  readonly key: RawFile;
  readonly passphrase: RawFile | null;
  readonly authorities: readonly RawFile[];
  readonly revocations: RawFile | null;
  /** SHA-256 over all files. Modification times are not used, because a restored file is older than the one it replaces. */
  readonly digest: string;
}

/** Names a file in messages: "tls-cert-file /etc/x.crt". */
export function nameOf({ setting, path }: NamedFile): string {
  return setting === "" ? path : `${setting} ${path}`;
}

export function sentenceOf({ message }: TextFileError): string {
  return `${message}.`;
}

/** @throws CertificateError that lists every unreadable file */
export async function readFiles({ files, settings }: CredentialSource): Promise<RawFiles> {
  const problems: CertificateProblem[] = [];
  const read = async (setting: string, path: string | null, bytesMax = FILE_BYTES_MAX) =>
    path === null ? null : await collect(problems, () => readOne({ setting, path }, bytesMax));
  const cert = await read(settings.cert, files.certFile);
  const key = await read(settings.key, files.keyFile);
  const passphrase = await read(settings.passphrase, files.keyPassphraseFile);
  const bundle = await read(settings.authorities, files.caFile, AUTHORITY_FILE_BYTES_MAX);
  const { caDirectory } = files;
  const directory =
    caDirectory === null
      ? []
      : await collect(problems, () =>
          readAuthorityDirectory({ setting: settings.authorityDirectory, path: caDirectory }),
        );
  const revocations = await read(settings.revocations, files.crlFile, REVOCATION_FILE_BYTES_MAX);
  if (cert === null || key === null || problems.length > 0) {
    throw new CertificateError(problems as [CertificateProblem, ...CertificateProblem[]]);
  }
  const authorities = [...(bundle === null ? [] : [bundle]), ...(directory ?? [])];
  const all = { cert, key, passphrase, authorities, revocations };
  return { ...all, digest: await digestOf(all) };
}

/** Returns null if `work` fails, and adds its problems to `problems`. */
export async function collect<T>(
  problems: CertificateProblem[],
  work: () => T | Promise<T>,
): Promise<T | null> {
  try {
    return await work();
  } catch (error) {
    if (!(error instanceof CertificateError)) throw error;
    problems.push(...error.problems);
    return null;
  }
}

async function readOne(file: NamedFile, bytesMax: number): Promise<RawFile> {
  const raw = await readRawFile(file, bytesMax);
  if (raw.bytes.length === 0) throw certificateError("empty", `${nameOf(file)} is empty.`);
  return raw;
}

/** @throws CertificateError */
export async function readRawFile(
  file: NamedFile,
  bytesMax: number = AUTHORITY_FILE_BYTES_MAX,
): Promise<RawFile> {
  const { setting, path, acceptsPipe = false } = file;
  const options = { bytesMax, name: nameOf(file), acceptsPipe };
  const { bytes, mode } = await readFileBytes(path, options).catch(refuse);
  return { setting, path, bytes, isReadableByOthers: (mode & READABLE_BY_OTHERS) !== 0 };
}

/** Skips hidden entries, because Kubernetes keeps its generations in `..data` and `..2026_01_01`. */
async function readAuthorityDirectory(directory: NamedFile): Promise<readonly RawFile[]> {
  const names = await readDirectory(directory.path, nameOf(directory)).catch(refuse);
  const wanted = names
    .filter((name) => /\.(?:pem|crt|cer)$/i.test(name) && !name.startsWith("."))
    .sort();
  if (wanted.length === 0) {
    const text = `${nameOf(directory)} has no .pem, .crt or .cer file in it.`;
    throw certificateError("badAuthority", text);
  }
  if (wanted.length > AUTHORITY_FILES_MAX) {
    const text = `${nameOf(directory)} has more than ${AUTHORITY_FILES_MAX} files in it: is it the right directory?`;
    throw certificateError("tooLarge", text);
  }
  const files: RawFile[] = [];
  for (const name of wanted) {
    const file = { setting: directory.setting, path: join(directory.path, name) };
    files.push({ ...(await readOne(file, FILE_BYTES_MAX)), isFromDirectory: true });
  }
  return files;
}

const CODES: Readonly<Partial<Record<TextFileErrorCode, CertificateErrorCode>>> = {
  missing: "missingFile",
  notAFile: "wrongKind",
  tooLarge: "tooLarge",
};

function refuse(error: unknown): never {
  if (!(error instanceof TextFileError)) throw error;
  throw certificateError(CODES[error.code] ?? "unreadable", sentenceOf(error));
}

/** CA files and lists can be large, so they are hashed in the thread pool. Keys are not copied to other threads. */
async function digestOf(files: Omit<RawFiles, "digest">): Promise<string> {
  const hash = createHash("sha256");
  const { cert, key, passphrase, authorities, revocations } = files;
  for (const file of [cert, key, passphrase]) {
    hash.update(file === null ? "-;" : `${file.bytes.length};`);
    if (file !== null) hash.update(file.bytes);
  }
  for (const { bytes } of revocations === null ? authorities : [...authorities, revocations]) {
    hash.update(
      new Uint8Array(await webcrypto.subtle.digest("SHA-256", bytes as Buffer<ArrayBuffer>)),
    );
  }
  return hash.update(`${authorities.length}`).digest("hex");
}
