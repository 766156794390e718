/**
 * Entry of the log's worker thread. It imports relative files and Node.js only, so that it runs from source (type
 * stripping) and from the build alike.
 */
import {
  parentPort,
  receiveMessageOnPort,
  workerData,
  type MessagePort,
} from "node:worker_threads";
import type { AtRestKeys } from "../encryption/file-envelope.ts";
import { StorageError, type Shortage, type StorageErrorCode } from "../errors.ts";
import { GradualRemoval } from "../files/gradual-removal.ts";
import type { LogOptions } from "../log/log-options.ts";
import type { LogPosition } from "../log/log-recovery.ts";
import { LogRing } from "./log-ring.ts";
import { LogWorkerLoop, type UrgentRequest } from "./log-worker-loop.ts";
import { NodeFileSystem, SpareDescriptors } from "../files/node-file-system.ts";
import { SegmentedLog } from "../log/segmented-log.ts";
import { spaceAllocation } from "../files/space-allocation.ts";

export interface LogWorkerData {
  readonly options: LogOptions;
  readonly position: LogPosition;
  readonly ringMemory: SharedArrayBuffer;
  /** Keys, in the order of their messages in the ring. */
  readonly transfers: MessagePort;
  /** Votes and pings, which bypass the ring so that they need not wait for disk space. */
  readonly urgent: MessagePort;
}

export type LogWorkerMessage =
  | { readonly kind: "ready" }
  /** The ring's count of completed messages has advanced. */
  | { readonly kind: "done" }
  | { readonly kind: "space"; readonly lacks: Shortage | null }
  | { readonly kind: "answered"; readonly id: number }
  | { readonly kind: "rolled"; readonly count: number }
  | { readonly kind: "closed" }
  | { readonly kind: "failure"; readonly code: StorageErrorCode; readonly message: string };

function post(message: LogWorkerMessage): void {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread's port has no origin
  parentPort?.postMessage(message);
}

/** Receives the port message that the ring has just announced. */
function takeTransfer(port: MessagePort): unknown {
  const received: { message: unknown } | undefined = receiveMessageOnPort(port);
  if (received === undefined) {
    throw new StorageError("deviceFailed", "A transfer did not reach the log's worker");
  }
  return received.message;
}

function run(data: LogWorkerData): void {
  const doneMessage: LogWorkerMessage = { kind: "done" };
  const spare = new SpareDescriptors();
  const removal = new GradualRemoval();
  try {
    const fileSystem = new NodeFileSystem(spare, removal, spaceAllocation());
    const log = new SegmentedLog(fileSystem, data.options, data.position);
    const loop = new LogWorkerLoop(log, new LogRing(data.ringMemory), removal, {
      done: () => post(doneMessage),
      space: (lacks) => post({ kind: "space", lacks }),
      takeUrgent: () => takeTransfer(data.urgent) as UrgentRequest,
      answered: (id) => post({ kind: "answered", id }),
      takeKeys: () => takeTransfer(data.transfers) as AtRestKeys,
      rolled: (count) => post({ kind: "rolled", count }),
      nowMs: () => performance.now(),
    });
    post({ kind: "ready" });
    loop.run();
    post({ kind: "closed" });
  } catch (error) {
    post({
      kind: "failure",
      code: error instanceof StorageError ? error.code : "deviceFailed",
      message: error instanceof Error ? error.message : String(error),
    });
  }
  removal.close();
  spare.close();
  data.transfers.close();
  data.urgent.close();
}

run(workerData as LogWorkerData);
