/**
 * The record of certificates that a CA has issued and revoked: `ca-index.json` in its directory, mode 0600. `ferrite
 * certs revoke NAME` needs it; revoking by file or serial number does not.
 */
import { z } from "zod";
import type { Validated } from "@ferrite/node";
import { decodeText, TextFileError } from "@ferrite/node/text-files";
import { KEY_MODE, readIfThere, replaceFile, writePair, failsAs } from "./certificate-files.ts";
import { CertificateError } from "./errors.ts";
import { writeFile, readFile, rm } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { nullIfMissing, parseJson } from "../errors.ts";
import { X509Certificate } from "node:crypto";
import type { OpenedAuthority } from "./authority.ts";
import type { CertificatePair } from "./directory-layout.ts";

/** Signing takes milliseconds, and generating an RSA key a few seconds. */
export const LOCK_TIMEOUT_MS = 20_000;
const POLL_INTERVAL_MS = 20;

/**
 * Runs `work` while holding the lock, which serializes changes of the index between processes. A lost update could drop a
 * revocation. The lock file contains the process ID, so a stale lock is recognized, but an
 * operator must remove it.
 * @throws CertificateError busy, fileSystem
 */
export async function withLock<T>(
  lockFile: string,
  work: () => Promise<T>,
  timeoutMs: number = LOCK_TIMEOUT_MS,
): Promise<T> {
  const deadline = performance.now() + timeoutMs;
  while (!(await take(lockFile))) {
    const holder = await holderOf(lockFile);
    const isGone = holder !== null && !isAlive(holder);
    if (isGone || performance.now() >= deadline) throw busy(lockFile, holder, isGone);
    await pause(POLL_INTERVAL_MS);
  }
  try {
    return await work();
  } finally {
    await rm(lockFile, { force: true });
  }
}

async function take(lockFile: string): Promise<boolean> {
  return await writeFile(lockFile, `${process.pid}\n`, { flag: "wx", mode: 0o600 }).then(
    () => true,
    (cause: NodeJS.ErrnoException) =>
      cause.code !== "EEXIST" && failsAs(`${lockFile} cannot be written`)(cause),
  );
}

/** Returns null if the holder has not written its ID yet or has just released the lock. */
async function holderOf(lockFile: string): Promise<number | null> {
  const text = (await readFile(lockFile, "utf8").catch(nullIfMissing)) ?? "";
  return /^\d+\n$/.test(text) ? Number(text) : null;
}

function isAlive(pid: number): boolean {
  try {
    process.kill(pid, 0);
    return true;
  } catch (error) {
    // EPERM means that the process exists and belongs to another user.
    return (error as NodeJS.ErrnoException).code === "EPERM";
  }
}

function busy(lockFile: string, holder: number | null, isGone: boolean): CertificateError {
  const who = holder === null ? "Another program" : `Process ${holder}`;
  const state = isGone ? "left a stale lock and is no longer running" : "is using this directory";
  const cure = isGone
    ? "Remove"
    : "Wait for it to finish or, if it is not running on any machine, remove";
  return new CertificateError("busy", `${who} ${state}. ${cure} ${lockFile}.`);
}

export interface IssuedPair {
  readonly use: CertificateUse;
  readonly name: string;
  readonly pair: CertificatePair;
}

type IndexedAuthority = Pick<OpenedAuthority, "layout" | "fingerprint">;

/**
 * Records issued certificates in the CA's index. Callers do this before writing the files, because an unrecorded
 * certificate cannot be revoked by name.
 * @throws CertificateError busy, badIndex, fileSystem
 */
export async function recordIssued(
  authority: IndexedAuthority,
  issued: Pick<IndexEntry, "use" | "name"> & { readonly certificatePem: string },
): Promise<void> {
  const certificate = new X509Certificate(issued.certificatePem);
  const entry: IndexEntry = {
    serial: normalSerial(certificate.serialNumber),
    use: issued.use,
    name: issued.name,
    // Node.js separates the parts of a distinguished name with newlines.
    subject: certificate.subject.replaceAll("\n", ", "),
    notAfter: certificate.validToDate.toISOString(),
    revokedAt: null,
    reason: null,
  };
  const { indexFile } = authority.layout;
  await withLock(`${indexFile}.lock`, async () => {
    const index = await readIndex(indexFile, authority.fingerprint);
    await writeIndex(indexFile, { ...index, entries: [...index.entries, entry] });
  });
}

/** Records a certificate, and then writes it and its key to the directory of the CA. @throws CertificateError */
export async function storeIssued(
  authority: IndexedAuthority,
  { use, name, pair }: IssuedPair,
  force = true,
): Promise<void> {
  await recordIssued(authority, { certificatePem: pair.certificatePem, use, name });
  await writePair(authority.layout[use](name), pair, { force });
}

const VERSION = 1;

export type CertificateUse = "node" | "client";

/** A certificate that was issued or revoked with this index. */
export type IndexEntry = Validated<typeof ENTRY>;

/** ISO 8601. */
const TIME = z.string().refine((text) => !Number.isNaN(Date.parse(text)));
const ENTRY = z.object({
  /** Lower-case hex without leading zeros. */
  serial: z.string().regex(/^[0-9a-f]+$/),
  use: z.enum(["node", "client", "unknown"]),
  /** The node's or client's name; empty when only the serial is known. */
  name: z.string(),
  subject: z.string(),
  /** Null when only the serial is known. */
  notAfter: TIME.nullable(),
  /** Null if the certificate is not revoked. */
  revokedAt: TIME.nullable(),
  reason: z.string().nullable(),
});
const STORED = z.object({
  version: z.literal(VERSION),
  authority: z.string(),
  crlNumber: z.int().nonnegative(),
  certificates: z.array(ENTRY),
});

export interface CertificateIndex {
  /** SHA-256 of the CA certificate in lower-case hex, to detect the index of another CA. */
  readonly authority: string;
  /** The number of the last CRL, or 0 if there is none yet. */
  readonly crlNumber: number;
  readonly entries: readonly IndexEntry[];
}

/**
 * The index of `authority`, empty when there is no file yet.
 * @throws CertificateError badIndex, fileSystem
 */
export async function readIndex(file: string, authority: string): Promise<CertificateIndex> {
  const bytes = await readIfThere(file);
  if (bytes === null) return { authority, crlNumber: 0, entries: [] };
  const index = decode(textOf(bytes, file));
  if (index === null) {
    throw new CertificateError(
      "badIndex",
      `${file} is corrupt, so revocations may have been lost. Restore it from a copy, or move ` +
        "it away: revocations are then read from the revocation list in the same directory.",
    );
  }
  if (index.authority !== authority) {
    throw new CertificateError(
      "badIndex",
      `${file} belongs to a different CA than the one in its directory. Move it away, or ` +
        "restore that CA.",
    );
  }
  return index;
}

/** @throws CertificateError fileSystem */
export async function writeIndex(file: string, index: CertificateIndex): Promise<void> {
  const { authority, crlNumber, entries } = index;
  const text = JSON.stringify(
    { version: VERSION, authority, crlNumber, certificates: entries },
    null,
    2,
  );
  await replaceFile(file, `${text}\n`, KEY_MODE);
}

/** Normalizes a serial number to lower-case hex without colons or leading zeros. */
export function normalSerial(text: string): string {
  const digits = text.toLowerCase().replace(/^0x/, "").replaceAll(":", "");
  return digits.replace(/^0+(?=.)/, "");
}

/** Accepts other text encodings, because an editor may have saved the file. @throws CertificateError badIndex */
function textOf(bytes: Buffer, file: string): string {
  try {
    return decodeText(bytes, file);
  } catch (cause) {
    if (!(cause instanceof TextFileError)) throw cause;
    throw new CertificateError("badIndex", `${cause.message}.`, { cause });
  }
}

/** Returns null if any part is malformed. A partial index could lose revocations. */
function decode(text: string): CertificateIndex | null {
  const stored = STORED.safeParse(parseJson(text)).data;
  return stored
    ? { authority: stored.authority, crlNumber: stored.crlNumber, entries: stored.certificates }
    : null;
}
