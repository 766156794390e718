/**
 * The end of the process, also when a thread of it waits for a disk that does not answer. Node.js waits for all of its threads
 * before it exits, and so for ever.
 */
import type { Writable } from "node:stream";
import type { Worker } from "node:worker_threads";
import { canExecve } from "./execve-support.ts";
import { SIGNAL_EXIT_CODES } from "./world.ts";

/** Calls that are carried out by threads which Node.js keeps for them. */
const CALLS_OF_THREADS = /^(FSReq|GetAddrInfo|GetNameInfo)/;
/** For threads that only have to be told. */
const THREADS_END_TIMEOUT_MS = 1000;

const threads = new Set<Worker>();

/** To be called before anything starts a thread. */
export function watchThreads(): void {
  process.on("worker", (worker) => {
    threads.add(worker);
    worker.once("exit", () => threads.delete(worker));
  });
}

/**
 * What a pipe has not taken yet is in this process, and would end with it. So its reader is waited for, as by any program: until it has
 * taken all, or has gone, or a signal comes.
 */
export async function waitForReaders(...streams: readonly Writable[]): Promise<void> {
  const behind = streams.filter((stream) => stream.errored === null && stream.writableLength > 0);
  if (behind.length === 0) return;
  // A command may have left listeners that only ask it to stop.
  for (const [signal, code] of Object.entries(SIGNAL_EXIT_CODES)) {
    process.on(signal, () => endProcess(code));
  }
  await Promise.all(behind.map((stream) => new Promise((resolve) => stream.write("", resolve))));
}

/** Ends the threads that can be ended. */
export async function endThreads(): Promise<void> {
  if (threads.size === 0) return;
  const late = new Promise((resolve) => setTimeout(resolve, THREADS_END_TIMEOUT_MS).unref());
  await Promise.race([Promise.all([...threads].map(endThread)), late]);
}

/** Its owner is not told: that of a node which was still starting would report a loss, and start another. */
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
 * Another program takes the place of this one, which ends all threads, and exits with the same status. A signal would do that
 * neither for supervisors, which read the status, nor for the first process of a container: it is spared what comes from inside.
 */
function endWithThreads(code: number): void {
  const { execPath } = process;
  if (canExecve(process))
    process.execve?.(execPath, [execPath, "--eval", `process.exit(${code})`], {});
  process.kill(process.pid, "SIGKILL");
}
