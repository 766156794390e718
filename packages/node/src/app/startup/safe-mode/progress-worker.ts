/**
 * Samples which log entry and command are being applied, and writes that to disk. It has its own thread, because the
 * main thread may never return from a command. It posts null when it has started, and an error when writes begin to
 * fail.
 * The thread also sends busy notices, which tell peers that the main thread is busy rather than dead. A slow disk must
 * not delay them, so periodic writes and all syncs are asynchronous.
 */
import { constants, writeSync } from "node:fs";
import { open, type FileHandle } from "node:fs/promises";
import { parentPort, workerData } from "node:worker_threads";
import type { BusyWatchData } from "../../../cluster/failure-detector/busy-notifier.ts";
import { afterFinishing } from "../../../cluster/replica/safe-mode/apply-progress.ts";
import { shrinkHeapAfterLoading } from "../../../platform/os/thread-memory.ts";
import * as shared from "./shared-progress.ts";

const SAMPLE_INTERVAL_MS = 100;
/** A write survives a crash of the process without a sync. Only a power failure needs one. */
const SYNC_INTERVAL_MS = 1000;
/** One sector, overwritten in place: the write is not torn and needs no free space. */
const FILE_BYTES = 512;

const { entry, cells, path, header, progress: initial } = workerData as shared.SharedProgress;
let progress = initial;
let previous = { index: 0, step: 0 };
let file = null as FileHandle | null;
let writtenText = "";
let syncedText = "";
let syncedAtMs = performance.now();
let isFailing = false;
let wake = (): void => undefined;

function sample(isRequested: boolean): void {
  const index = entry[shared.INDEX];
  const step = Atomics.load(cells, shared.STEP);
  const term = entry[shared.TERM];
  // The main thread has moved to another entry, to which the step may belong.
  if (entry[shared.INDEX] !== index) return;
  const finished = step >> 1;
  const isUnchanged = previous.index === index && previous.step === step;
  previous = { index, step };
  progress = afterFinishing(progress, { index, command: finished });
  // A command seen in only one sample may be fast, so it is not blamed for a crash.
  const isRunning = step % 2 === 1 && (isUnchanged || isRequested);
  Atomics.store(cells, shared.MARKED, isRunning ? 1 : 0);
  if (isRunning) progress = { ...progress, running: { index, term, command: finished + 1 } };
}

async function write(isRequested: boolean): Promise<void> {
  const text = JSON.stringify({ ...header, ...progress });
  if (text === writtenText) return;
  file ??= await open(path, constants.O_WRONLY | constants.O_CREAT, 0o600);
  const sector = `${text.padEnd(FILE_BYTES - 1)}\n`;
  // The main thread waits for a requested write, which therefore must not queue in the thread pool.
  if (isRequested) writeSync(file.fd, sector, 0);
  else await file.write(sector, 0);
  writtenText = text;
}

async function sync(): Promise<void> {
  if (file === null || syncedText === writtenText) return;
  syncedAtMs = performance.now();
  await file.datasync();
  syncedText = writtenText;
  isFailing = false;
}

function report(error: unknown): void {
  if (!isFailing) parentPort!.postMessage(error, []);
  isFailing = true;
}

/** Loaded on demand: a single node has no use for it, and the start waits for this thread. */
async function sendBusyNotices(data: BusyWatchData): Promise<void> {
  const { watchTurns } = await import("../../../cluster/failure-detector/busy-watch.ts");
  await watchTurns(data);
}

/** Sampling pauses when everything is on disk and no command has started since, so that it does not wake an idle node. */
function tryToPause(): boolean {
  if (isFailing || syncedText !== writtenText || previous.step % 2 === 1) return false;
  // The main thread uses no memory barrier per command and may miss the flag. So pause only if the flag was already set
  // at the previous sample: a command that missed it then has shown up in this sample.
  return Atomics.exchange(cells, shared.PAUSED, 1) === 1;
}

function nextSample(): Promise<void> {
  if (!tryToPause()) timer.refresh();
  return new Promise((resolve) => (wake = resolve));
}

const timer = setTimeout(() => wake(), SAMPLE_INTERVAL_MS);
let served = 0;
const hasRequest = (): boolean => Atomics.load(cells, shared.REQUESTED) !== served;
// Null announces a request or ends a pause. Without a request, an early sample could blame a fast command.
parentPort!.on("message", (message: BusyWatchData | null) => {
  if (message !== null) void sendBusyNotices(message).catch(report);
  else if (hasRequest()) wake();
  else timer.refresh();
});
shrinkHeapAfterLoading();

await write(false).catch(report);
parentPort!.postMessage(null, []);
for (let isClosing = false; !isClosing;) {
  if (!hasRequest()) await nextSample();
  const requested = Atomics.load(cells, shared.REQUESTED);
  isClosing = Atomics.load(cells, shared.CLOSING) === 1;
  const isRequested = isClosing || requested !== served;
  sample(isRequested);
  if (isClosing) progress = { ...progress, hasAdvanced: true };
  await write(isRequested).catch(report);
  served = Atomics.store(cells, shared.WRITTEN, requested);
  Atomics.notify(cells, shared.WRITTEN);
  if (isClosing || performance.now() - syncedAtMs >= SYNC_INTERVAL_MS) await sync().catch(report);
}
await file?.close();
// In a worker, this ends only the thread.
process.exit(0);
