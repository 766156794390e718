/** The entry point of a vector thread, started by vectors-thread.ts. */
import { parentPort } from "node:worker_threads";
import { LinkingThrottle, OthersLoad } from "./linking-throttle.ts";
import type { VectorReport, VectorRequest } from "./vector-messages.ts";
import { VectorSpaces } from "./vector-spaces.ts";

const owner = parentPort;
if (owner === null) throw new Error("vectors are kept in a worker thread only");

const spaces = new VectorSpaces();
const throttle = new LinkingThrottle();
const others = new OthersLoad();
let isTidying = false;
let changedAtMs = 0;
let reportedBytes = 0;

const report = (message: VectorReport): void => {
  reportedBytes = spaces.usedBytes;
  // oxlint-disable-next-line unicorn/require-post-message-target-origin -- a thread's port has no origin
  owner.postMessage(message);
};

/** Indexes in small steps, so that searches can run in between. */
const tidy = (): void => {
  const sinceMs = performance.now();
  isTidying = spaces.work();
  if (!isTidying) {
    if (spaces.usedBytes === reportedBytes) return;
    return report({ kind: "taken", bytes: 0, usedBytes: spaces.usedBytes });
  }
  const pauseMs = throttle.pauseMs({
    tookMs: performance.now() - sinceMs,
    sinceChangeMs: sinceMs - changedAtMs,
    waitingBytes: spaces.waitingBytes,
    othersAreBusy: others.isBusy(sinceMs),
  });
  if (pauseMs > 0) setTimeout(tidy, pauseMs);
  else setImmediate(tidy);
};

owner.on("message", (request: VectorRequest) => {
  const sinceMs = performance.now();
  report(spaces.handle(request));
  if (request.kind === "search") throttle.searched(performance.now() - sinceMs);
  if (request.kind !== "change" && request.kind !== "rows") return;
  changedAtMs = performance.now();
  if (isTidying) return;
  isTidying = true;
  setImmediate(tidy);
});
