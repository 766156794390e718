/** Rewraps the data keys of files in a short-lived worker thread. */
import { Worker } from "node:worker_threads";
import type { AtRestKeys } from "@ferrite/storage";
import type { RewrapWork } from "./rewrap-worker.ts";

/** Tries every file, and then rejects with the first failure. */
export function rewrapFiles(paths: readonly string[], keys: AtRestKeys): Promise<void> {
  // The worker has this file's extension, so that it is found both in the source tree and in the build.
  const file = import.meta.url.endsWith(".ts") ? "./rewrap-worker.ts" : "./rewrap-worker.js";
  const work: RewrapWork = { paths, keys };
  const worker = new Worker(new URL(file, import.meta.url), {
    workerData: work,
    name: "ferrite-rewrap",
  });
  return new Promise((resolve, reject) => {
    worker.once("message", () => resolve());
    worker.once("error", reject);
    worker.once("exit", (code) => {
      reject(new Error(`the thread that rewraps keys exited unexpectedly (${code})`));
    });
  });
}
