/** Serializes changes of a CA's index between processes. A lost update could drop a revocation. */
import { writeFile, readFile, rm } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { CertificateError } from "./errors.ts";
import { nullIfMissing } from "../errors.ts";

/** Signing takes milliseconds, and generating an RSA key a few seconds. */
export const LOCK_TIMEOUT_MS = 20_000;
const POLL_INTERVAL_MS = 20;

/**
 * Runs `work` while holding the lock. The lock file contains the process ID, so a stale lock is recognized, but an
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
  try {
    await writeFile(lockFile, `${process.pid}\n`, { flag: "wx", mode: 0o600 });
    return true;
  } catch (cause) {
    const { code, message } = cause as NodeJS.ErrnoException;
    if (code === "EEXIST") return false;
    throw new CertificateError("fileSystem", `${lockFile} cannot be written: ${message}`, {
      cause,
    });
  }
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
