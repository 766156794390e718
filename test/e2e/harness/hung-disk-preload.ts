/**
 * Preloaded into a node and its threads (see hung-disk.ts). It blocks or delays every sync while a flag file exists. As
 * with a real hung disk, only the caller stalls and everything else continues.
 */
import { existsSync, readFileSync, statSync } from "node:fs";
// Patch the CommonJS module objects. After `syncBuiltinESMExports`, ES imports see the patches too.
import fileSystem from "node:fs";
import { open } from "node:fs/promises";
import { syncBuiltinESMExports } from "node:module";
import { devNull } from "node:os";
import { setTimeout as pause } from "node:timers/promises";
import threads, { type WorkerOptions } from "node:worker_threads";

const hangFile = process.env["TEST_DISK_HANGS_WHILE"] ?? "";
const slowFile = process.env["TEST_DISK_SLOW_WHILE"] ?? "";
const RECHECK_MS = 5;
const cell = new Int32Array(new SharedArrayBuffer(4));

/** Returns the sync delay from the flag file, or 0 if there is no such file. */
function slownessMs(): number {
  if (!existsSync(slowFile)) return 0;
  const text = readFileSync(slowFile, "utf8");
  return Number(text) || 0;
}

function stall(): void {
  // Blocks in the kernel, because the pipe has no writer.
  if (statSync(hangFile, { throwIfNoEntry: false })?.isFIFO() === true) readFileSync(hangFile);
  while (existsSync(hangFile)) Atomics.wait(cell, 0, 0, RECHECK_MS);
  const delayMs = slownessMs();
  if (delayMs > 0) Atomics.wait(cell, 0, 0, delayMs);
}

async function stallAsync(): Promise<void> {
  while (existsSync(hangFile)) await pause(RECHECK_MS);
  await pause(slownessMs());
}

for (const name of ["fsyncSync", "fdatasyncSync"] as const) {
  const real = fileSystem[name];
  fileSystem[name] = (descriptor) => {
    stall();
    real(descriptor);
  };
}

type Synced = (error: NodeJS.ErrnoException | null) => void;
for (const name of ["fsync", "fdatasync"] as const) {
  const real = fileSystem[name];
  const late = (descriptor: number, done: Synced): void => {
    void stallAsync().then(() => real(descriptor, done));
  };
  Object.assign(fileSystem, { [name]: late });
}

const opened = await open(devNull);
const handle = Object.getPrototypeOf(opened) as Record<"sync" | "datasync", () => Promise<void>>;
await opened.close();
for (const name of ["sync", "datasync"] as const) {
  const real = handle[name];
  handle[name] = async function late(): Promise<void> {
    await stallAsync();
    await real.call(this);
  };
}

// Threads with their own `execArgv` do not inherit the preload.
const { Worker } = threads;
threads.Worker = class extends Worker {
  constructor(file: string | URL, options: WorkerOptions = {}) {
    const own = options.execArgv ?? process.execArgv;
    super(file, { ...options, execArgv: [...own, "--import", import.meta.url] });
  }
};
syncBuiltinESMExports();
