/** The hashing thread, which runs jobs in sequence. Only hashing-service.ts starts it. */
import { parentPort } from "node:worker_threads";
import { runHashingJob, type HashingAnswer, type HashingJob } from "./hashing-job.ts";
import { lowerThreadPriority } from "../../../platform/os/thread-priority.ts";

export interface HashingRequest {
  readonly id: number;
  readonly job: HashingJob;
  /** This job and all later ones are done at the lowest priority. */
  readonly lowersPriority: boolean;
}

export type HashingReport =
  | { readonly kind: "priorityKept"; readonly reason: string }
  | { readonly kind: "done"; readonly id: number; readonly answer: HashingAnswer };

const service = parentPort;
if (service === null) throw new Error("the hashing worker runs in a worker thread only");

const report = (message: HashingReport): void => {
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread's port has no origin
  service.postMessage(message);
};
service.on("message", (request: HashingRequest) => {
  const reason = request.lowersPriority ? lowerThreadPriority("least") : null;
  if (reason !== null) report({ kind: "priorityKept", reason });
  report({ kind: "done", id: request.id, answer: runHashingJob(request.job) });
});
