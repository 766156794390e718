/**
 * Exits the process even if a thread is blocked on an unresponsive disk. Node.js joins all threads before it exits, and
 * would hang.
 */
import type { Writable } from "node:stream";
import type { Worker } from "node:worker_threads";
import { canExecve } from "./execve-support.ts";
import { SIGNAL_EXIT_CODES } from "./world.ts";

/** The kinds of requests that run on the libuv thread pool. */
const CALLS_OF_THREADS = /^(FSReq|GetAddrInfo|GetNameInfo)/;
/** Enough for workers that are not blocked. */
const THREADS_END_TIMEOUT_MS = 1000;

const threads = new Set<Worker>();

/** Call this before any worker is started. */
export function watchThreads(): void {
  process.on("worker", (worker) => {
    threads.add(worker);
    worker.once("exit", () => threads.delete(worker));
  });
}

/**
 * Waits until the readers of pipes have consumed the buffered output, which would be lost on exit. A closed pipe or a
 * signal ends the wait.
 */
export async function waitForReaders(...streams: readonly Writable[]): Promise<void> {
  const behind = streams.filter((stream) => stream.errored === null && stream.writableLength > 0);
  if (behind.length === 0) return;
  // A command may have left signal listeners that do not exit.
  for (const [signal, code] of Object.entries(SIGNAL_EXIT_CODES)) {
    process.on(signal, () => endProcess(code));
  }
  await Promise.all(behind.map((stream) => new Promise((resolve) => stream.write("", resolve))));
}

/** Terminates the workers that are not blocked. */
export async function endThreads(): Promise<void> {
  if (threads.size === 0) return;
  const late = new Promise((resolve) => setTimeout(resolve, THREADS_END_TIMEOUT_MS).unref());
  await Promise.race([Promise.all([...threads].map(endThread)), late]);
}

/** Removes the exit listeners first, because a node that is still starting would report the loss and start a new worker. */
async function endThread(worker: Worker): Promise<void> {
  await worker.removeAllListeners("exit").terminate();
  threads.delete(worker);
}

export function endProcess(code: number): never {
  const isHeldUp =
    threads.size > 0 ||
    process.getActiveResourcesInfo().some((resource) => CALLS_OF_THREADS.test(resource));
  if (isHeldUp) endWithThreads(code);
  return process.exit(code);
}

/**
 * Replaces the process with one that exits with the same status, which ends all threads. SIGKILL is only the fallback:
 * supervisors would not get the status, and PID 1 of a container ignores a signal from itself.
 */
function endWithThreads(code: number): void {
  const { execPath } = process;
  if (canExecve(process))
    process.execve?.(execPath, [execPath, "--eval", `process.exit(${code})`], {});
  process.kill(process.pid, "SIGKILL");
}
