/**
 * Reads and writes certificate files. Keys get mode 0600 and directories 0700. Writes are atomic, and overwrite only on
 * request.
 */
import { randomBytes } from "node:crypto";
import { chmod, link, lstat, mkdir, open, rename, rm } from "node:fs/promises";
import { dirname } from "node:path";
import { CertificateError as FileError, readPemFile } from "@ferrite/node/certificates";
import { readFileBytes, TextFileError } from "@ferrite/node/text-files";
import type { CertificatePair } from "./authority.ts";
import { newLayout, type CertificatePaths } from "./directory-layout.ts";
import { CertificateError } from "./errors.ts";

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
  if (await exists(path)) throw new CertificateError("fileExists", existsMessage(path));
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
  if (!options.force) {
    await refuseExisting(paths);
  }
  await makeDirectory(dirname(paths.keyFile));
  const write = options.force ? replaceFile : createFile;
  await write(paths.keyFile, pair.privateKeyPem, KEY_MODE);
  await write(paths.certFile, pair.certificatePem, CERTIFICATE_MODE);
}

/**
 * Replaces a pair and keeps the old files as `.old`. Both new files are durable before either is renamed, so the pair
 * is mismatched only between two renames. A node that reads it at that moment waits for the second file.
 * @throws CertificateError fileSystem; the old pair is then still in place
 */
export async function exchangePair(paths: CertificatePaths, pair: CertificatePair): Promise<void> {
  const { keyFile, certFile } = paths;
  const staged: string[] = [];
  try {
    const key = await stage(keyFile, pair.privateKeyPem, KEY_MODE);
    staged.push(key);
    const certificate = await stage(certFile, pair.certificatePem, CERTIFICATE_MODE);
    staged.push(certificate);
    await keepOld(keyFile);
    await keepOld(certFile);
    await rename(key, keyFile);
    await rename(certificate, certFile).catch(async (cause: unknown) => {
      await restoreOldKey(keyFile);
      throw cause;
    });
    await syncDirectory(dirname(keyFile));
  } catch (cause) {
    for (const temporary of staged) await rm(temporary, { force: true });
    if (cause instanceof CertificateError) throw cause;
    throw fileSystemError(`${certFile} cannot be replaced`, cause);
  }
}

/** Restores the old key after the certificate could not be replaced. */
async function restoreOldKey(keyFile: string): Promise<void> {
  if (await exists(oldFile(keyFile))) await rename(oldFile(keyFile), keyFile);
  else await rm(keyFile, { force: true });
}

/** Replaces a certificate but not its key, and keeps the old file as `.old`. */
export async function exchangeCertificate(certFile: string, pem: string): Promise<void> {
  const staged = await stage(certFile, pem, CERTIFICATE_MODE);
  try {
    await keepOld(certFile);
    await rename(staged, certFile);
    await syncDirectory(dirname(certFile));
  } catch (cause) {
    await rm(staged, { force: true });
    throw fileSystemError(`${certFile} cannot be replaced`, cause);
  }
}

export function oldFile(path: string): string {
  return `${path}.old`;
}

/** Uses a hard link, so that the original path exists at all times. */
async function keepOld(path: string): Promise<void> {
  await rm(oldFile(path), { force: true });
  try {
    await link(path, oldFile(path));
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "ENOENT") throw cause;
  }
}

/** Renames the file to `.old` if it exists. */
export async function setAside(path: string): Promise<void> {
  try {
    await rename(path, oldFile(path));
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code !== "ENOENT") {
      throw fileSystemError(`${path} cannot be moved aside`, cause);
    }
  }
}

/** Creates a directory for keys. An existing directory keeps its mode, because it may hold other files. */
export async function makeDirectory(directory: string): Promise<void> {
  try {
    if ((await mkdir(directory, { recursive: true, mode: DIRECTORY_MODE })) !== undefined) {
      await chmod(directory, DIRECTORY_MODE);
    }
  } catch (cause) {
    throw fileSystemError(`The directory ${directory} cannot be created`, cause);
  }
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
  await throughTemporary(path, text, mode, async (temporary) => {
    try {
      await link(temporary, path);
    } catch (cause) {
      if ((cause as NodeJS.ErrnoException).code === "EEXIST") {
        throw new CertificateError("fileExists", existsMessage(path), { cause });
      }
      throw cause;
    }
    await rm(temporary);
  });
}

/** Creates or replaces a file atomically. @throws CertificateError fileSystem */
export async function replaceFile(path: string, text: string, mode: number): Promise<void> {
  await throughTemporary(path, text, mode, (temporary) => rename(temporary, path));
}

async function throughTemporary(
  path: string,
  text: string,
  mode: number,
  place: (temporary: string) => Promise<void>,
): Promise<void> {
  const temporary = await stage(path, text, mode);
  try {
    await place(temporary);
    await syncDirectory(dirname(path));
  } catch (cause) {
    await rm(temporary, { force: true });
    if (cause instanceof CertificateError) throw cause;
    throw fileSystemError(`${path} cannot be written`, cause);
  }
}

/** Writes and syncs a temporary file next to `path`, and returns its name. */
async function stage(path: string, text: string, mode: number): Promise<string> {
  const temporary = `${path}.${randomBytes(6).toString("hex")}.tmp`;
  try {
    const file = await open(temporary, "wx", mode);
    try {
      await file.chmod(mode);
      await file.writeFile(text, "utf8");
      await file.sync();
    } finally {
      await file.close();
    }
    return temporary;
  } catch (cause) {
    await rm(temporary, { force: true });
    throw fileSystemError(`${path} cannot be written`, cause);
  }
}

async function syncDirectory(directory: string): Promise<void> {
  const handle = await open(directory, "r");
  try {
    await handle.sync();
  } finally {
    await handle.close();
  }
}

/** Also true for a dangling link: writing through it would put the key somewhere else. */
export async function exists(path: string): Promise<boolean> {
  try {
    await lstat(path);
    return true;
  } catch (cause) {
    if ((cause as NodeJS.ErrnoException).code === "ENOENT") {
      return false;
    }
    throw fileSystemError(`${path} cannot be accessed`, cause);
  }
}

function existsMessage(path: string): string {
  return `${path} exists and was left as it is. To replace it, use --force.`;
}

function fileSystemError(what: string, cause: unknown): CertificateError {
  const reason = cause instanceof Error ? cause.message : String(cause);
  return new CertificateError("fileSystem", `${what}: ${reason}`, { cause });
}
