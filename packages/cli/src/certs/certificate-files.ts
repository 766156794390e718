/**
 * Reads and writes certificate files. Keys get mode 0600 and directories 0700. Writes are atomic, and overwrite only on
 * request.
 */
import { syncDirectory, readFileBytes, TextFileError } from "@ferrite/node/text-files";
import { randomBytes } from "node:crypto";
import { chmod, link, lstat, mkdir, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { CertificateError as FileError, readPemFile } from "@ferrite/node/certificates";
import {
  newLayout,
  type CertificatePair,
  type CertificatePaths,
  type DirectoryLayout,
} from "./directory-layout.ts";
import { CertificateError } from "./errors.ts";
import { nullIfMissing } from "../errors.ts";

const DIRECTORY_MODE = 0o700;
export const KEY_MODE = 0o600;
export const CERTIFICATE_MODE = 0o644;
/** Far above any certificate, key or CRL. It keeps a wrong path from exhausting memory. */
const FILE_BYTES_MAX: number = 64 * 1024 * 1024;

/** The files of a node in a flat directory. */
export function nodePaths(directory: string, name: string): CertificatePaths {
  return newLayout(directory, "flat").node(name);
}

/** Call before generating a key, to fail early. @throws CertificateError fileExists if either file exists */
export async function refuseExisting(paths: CertificatePaths): Promise<void> {
  for (const path of [paths.keyFile, paths.certFile]) await refuseExistingFile(path);
}

/** @throws CertificateError fileExists */
export async function refuseExistingFile(path: string): Promise<void> {
  if (await exists(path)) throw fileExists(path);
}

/**
 * Writes key and certificate, the key first: a certificate without its key would look complete.
 * @throws CertificateError fileExists, fileSystem
 */
export async function writePair(
  paths: CertificatePaths,
  pair: CertificatePair,
  options: { readonly force: boolean },
): Promise<void> {
  if (!options.force) await refuseExisting(paths);
  await makeDirectory(dirname(paths.keyFile));
  const write = options.force ? replaceFile : createFile;
  await write(paths.keyFile, pair.privateKeyPem, KEY_MODE);
  await write(paths.certFile, pair.certificatePem, CERTIFICATE_MODE);
}

/**
 * Replaces a certificate, and its key if one is given, and keeps the old files as `.old`. Both new files are durable before either is
 * renamed, so the pair is mismatched only between two renames. A node that reads it at that moment waits for the second file.
 * @throws CertificateError fileSystem; the old pair is then still in place
 */
export async function exchangePair(
  certFile: string,
  certificatePem: string,
  key: { readonly file: string; readonly pem: string } | null,
): Promise<void> {
  await using stagedKey = key && (await stage(key.file, key.pem, KEY_MODE));
  await using certificate = await stage(certFile, certificatePem, CERTIFICATE_MODE);
  try {
    if (key !== null) await keepOld(key.file);
    await keepOld(certFile);
    if (stagedKey !== null) await rename(stagedKey.temporary, stagedKey.path);
    await rename(certificate.temporary, certFile).catch(async (cause: unknown) => {
      if (key !== null) await restoreOld(key.file);
      throw cause;
    });
    await syncDirectory(dirname(key?.file ?? certFile));
  } catch (cause) {
    throw fileSystemError(`${certFile} cannot be replaced`, cause);
  }
}

async function restoreOld(path: string): Promise<void> {
  if (await exists(oldFile(path))) await rename(oldFile(path), path);
  else await rm(path, { force: true });
}

export function oldFile(path: string): string {
  return `${path}.old`;
}

/** Uses a hard link, so that the original path exists at all times. */
async function keepOld(path: string): Promise<void> {
  await rm(oldFile(path), { force: true });
  await link(path, oldFile(path)).catch(nullIfMissing);
}

/** Sets aside the index and the revocation list of a previous CA, which do not apply to a new one. */
export async function forgetPreviousAuthority(layout: DirectoryLayout): Promise<void> {
  for (const file of [layout.indexFile, layout.crlFile]) await setAside(file);
}

/** Renames the file to `.old` if it exists. */
export async function setAside(path: string): Promise<void> {
  await rename(path, oldFile(path))
    .catch(nullIfMissing)
    .catch(failsAs(`${path} cannot be moved aside`));
}

/** Creates a directory for keys. An existing directory keeps its mode, because it may hold other files. */
export async function makeDirectory(directory: string): Promise<void> {
  await mkdir(directory, { recursive: true, mode: DIRECTORY_MODE })
    .then((created) => (created === undefined ? undefined : chmod(directory, DIRECTORY_MODE)))
    .catch(failsAs(`The directory ${directory} cannot be created`));
}

/** Returns null if the file does not exist. @throws CertificateError fileSystem */
export async function readIfThere(path: string): Promise<Buffer | null> {
  try {
    return (await readFileBytes(path, { bytesMax: FILE_BYTES_MAX })).bytes;
  } catch (cause) {
    if (!(cause instanceof TextFileError)) throw cause;
    if (cause.code === "missing") return null;
    throw new CertificateError("fileSystem", `${cause.message}.`, { cause });
  }
}

/**
 * Returns the certificates, keys and CRLs of a file as plain PEM, whatever its encoding, or null if it does not exist.
 * @throws CertificateError badCertificate, fileSystem
 */
export async function readPemIfThere(path: string): Promise<string | null> {
  try {
    return await readPemFile({ setting: "", path });
  } catch (cause) {
    if (!(cause instanceof FileError)) throw cause;
    if (cause.code === "missingFile") return null;
    const isContent = cause.code === "malformedCertificate" || cause.code === "empty";
    const code = isContent ? "badCertificate" : "fileSystem";
    throw new CertificateError(code, cause.message, { cause });
  }
}

/** @throws CertificateError notFound, badCertificate, fileSystem */
export async function readPem(path: string): Promise<string> {
  const pem = await readPemIfThere(path);
  if (pem === null) throw new CertificateError("notFound", `There is no file ${path}.`);
  return pem;
}

/** Creates a file atomically. Fails if the path exists, even if another process has just created it. */
async function createFile(path: string, text: string, mode: number): Promise<void> {
  await using staged = await stage(path, text, mode);
  await link(staged.temporary, path).catch((cause: NodeJS.ErrnoException) => {
    throw cause.code === "EEXIST"
      ? fileExists(path, { cause })
      : fileSystemError(`${path} cannot be written`, cause);
  });
  await rm(staged.temporary)
    .then(() => syncDirectory(dirname(path)))
    .catch(failsAs(`${path} cannot be written`));
}

/** Creates or replaces a file atomically. @throws CertificateError fileSystem */
export async function replaceFile(path: string, text: string, mode: number): Promise<void> {
  await using staged = await stage(path, text, mode);
  await rename(staged.temporary, path)
    .then(() => syncDirectory(dirname(path)))
    .catch(failsAs(`${path} cannot be written`));
}

/** Writes and syncs a temporary file next to `path`. Disposing of the result removes the file unless it has been renamed. */
async function stage(path: string, text: string, mode: number) {
  const temporary = `${path}.${randomBytes(6).toString("hex")}.tmp`;
  const remove = (): Promise<void> => rm(temporary, { force: true });
  try {
    await using file = await open(temporary, "wx", mode);
    await file.chmod(mode);
    await file.writeFile(text, "utf8");
    await file.sync();
  } catch (cause) {
    await remove();
    throw fileSystemError(`${path} cannot be written`, cause);
  }
  return { path, temporary, [Symbol.asyncDispose]: remove };
}

/** Also true for a dangling link: writing through it would put the key somewhere else. */
export async function exists(path: string): Promise<boolean> {
  return (
    (await lstat(path)
      .catch(nullIfMissing)
      .catch(failsAs(`${path} cannot be accessed`))) !== null
  );
}

function fileExists(path: string, options?: ErrorOptions): CertificateError {
  const text = `${path} exists and was left as it is. To replace it, use --force.`;
  return new CertificateError("fileExists", text, options);
}

/** Returns a handler for `catch` that reports a system error as the reason for `what`. */
export function failsAs(what: string): (cause: unknown) => never {
  return (cause) => {
    throw fileSystemError(what, cause);
  };
}

function fileSystemError(what: string, cause: unknown): CertificateError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new CertificateError("fileSystem", `${what}: ${reason}`, { cause });
}
