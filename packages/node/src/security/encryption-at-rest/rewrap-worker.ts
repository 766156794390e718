/** Rewraps data keys in a worker thread, because each file needs two syncs, which must not block the event loop. */
import { parentPort, workerData } from "node:worker_threads";
import { NodeFileSystem, rewrapFile, type AtRestKeys } from "@ferrite/storage";

export interface RewrapWork {
  readonly paths: readonly string[];
  readonly keys: AtRestKeys;
}

const { paths, keys } = workerData as RewrapWork;
const fileSystem = new NodeFileSystem();
for (const path of paths) rewrapFile(fileSystem, path, keys);
// oxlint-disable-next-line unicorn/require-post-message-target-origin -- a port has no origin
parentPort?.postMessage("done");
