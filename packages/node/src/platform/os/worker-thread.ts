/** Starts worker threads. */
import { extname } from "node:path";
import { Worker, type WorkerOptions } from "node:worker_threads";

/**
 * Starts `module`, given without an extension and relative to the `caller`'s URL. It has the caller's extension: .ts in the source
 * tree and .js in a build. By default the thread gets no environment, which may contain secrets.
 */
export function startWorker(caller: string, module: string, options: WorkerOptions): Worker {
  const url = new URL(module + extname(caller), caller);
  return new Worker(url, { execArgv: [], env: {}, ...options });
}

/** The first message of a thread that has a single task. `task` completes "the thread that ...". */
export function replyOf<Reply>(worker: Worker, task: string): Promise<Reply> {
  return new Promise((resolve, reject) => {
    worker.once("message", resolve);
    worker.once("error", reject);
    worker.once("exit", (code) => {
      reject(new Error(`the thread that ${task} exited unexpectedly (${code})`));
    });
  });
}
