/**
 * Samples the position of apply and writes it to disk. It has its own thread, because the main thread may never return from a command.
 * It posts null when it has started, and an error when writes begin to fail.
 */
import { closeSync, constants, fdatasyncSync, openSync, writeSync } from "node:fs";
import { parentPort, workerData } from "node:worker_threads";
import { afterFinishing } from "../../../cluster/replica/safe-mode/apply-progress.ts";
import {
  CLOSING,
  INDEX,
  MARKED,
  REQUESTED,
  STEP,
  TERM,
  WRITTEN,
  type SharedProgress,
} from "./shared-progress.ts";

const SAMPLE_INTERVAL_MS = 100;
/** A write survives the process at once. Only a power failure needs the sync. */
const SYNC_INTERVAL_MS = 1000;
/** One sector, overwritten in place: the write is not torn and needs no free space. */
const FILE_BYTES = 512;

const { entry, cells, path, header, progress: initial } = workerData as SharedProgress;
let progress = initial;
let previous = { index: 0, step: 0 };
let descriptor: number | null = null;
let writtenText = "";
let syncedText = "";
let syncedAtMs = performance.now();
let isFailing = false;

function sample(isRequested: boolean): void {
  const index = entry[INDEX];
  const step = Atomics.load(cells, STEP);
  const term = entry[TERM];
  // The main thread has moved to another entry, to which the step may belong.
  if (entry[INDEX] !== index) return;
  const finished = step >> 1;
  const isUnchanged = previous.index === index && previous.step === step;
  previous = { index, step };
  progress = afterFinishing(progress, { index, command: finished });
  // A command that is seen only once is merely passing by, and is not to blame for a kill.
  const isRunning = step % 2 === 1 && (isUnchanged || isRequested);
  Atomics.store(cells, MARKED, isRunning ? 1 : 0);
  if (isRunning) progress = { ...progress, running: { index, term, command: finished + 1 } };
}

function write(): void {
  const text = JSON.stringify({ ...header, ...progress });
  if (text === writtenText) return;
  descriptor ??= openSync(path, constants.O_WRONLY | constants.O_CREAT, 0o600);
  writeSync(descriptor, `${text.padEnd(FILE_BYTES - 1)}\n`, 0);
  writtenText = text;
}

function sync(): void {
  if (descriptor === null || syncedText === writtenText) return;
  syncedAtMs = performance.now();
  fdatasyncSync(descriptor);
  syncedText = writtenText;
  isFailing = false;
}

function attempt(work: () => void): void {
  try {
    work();
  } catch (error) {
    if (!isFailing) parentPort!.postMessage(error, []);
    isFailing = true;
  }
}

attempt(write);
parentPort!.postMessage(null, []);
for (let isClosing = false, served = 0; !isClosing;) {
  Atomics.wait(cells, REQUESTED, served, SAMPLE_INTERVAL_MS);
  const requested = Atomics.load(cells, REQUESTED);
  isClosing = Atomics.load(cells, CLOSING) === 1;
  sample(isClosing || requested !== served);
  if (isClosing) progress = { ...progress, hasAdvanced: true };
  attempt(write);
  served = Atomics.store(cells, WRITTEN, requested);
  Atomics.notify(cells, WRITTEN);
  if (isClosing || performance.now() - syncedAtMs >= SYNC_INTERVAL_MS) attempt(sync);
}
if (descriptor !== null) closeSync(descriptor);
