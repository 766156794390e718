/** Rewraps data keys in a worker thread, because each file needs two syncs, which must not block the event loop. */
import { parentPort, workerData } from "node:worker_threads";
import { NodeFileSystem, rewrapFile, type AtRestKeys } from "@ferrite/storage";

export interface RewrapWork {
  readonly paths: readonly string[];
  readonly keys: AtRestKeys;
}

const { paths, keys } = workerData as RewrapWork;
const fileSystem = new NodeFileSystem();
const failures: unknown[] = [];
for (const path of paths) {
  try {
    rewrapFile(fileSystem, path, keys);
  } catch (error) {
    failures.push(error);
  }
}
if (failures.length > 0) throw failures[0];
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a port has no origin
parentPort?.postMessage("done");
