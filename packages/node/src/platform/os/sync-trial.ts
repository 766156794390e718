/** Measures a disk's sync latency by repeatedly appending to a small file. */
import { randomBytes } from "node:crypto";
import { open, rm } from "node:fs/promises";
import { join } from "node:path";

export interface SyncTrial {
  readonly medianMs: number;
  readonly slowestMs: number;
  readonly syncs: number;
}

/** The size of a batch of small writes. */
const WRITE_BYTES = 4096;
const SYNCS = 20;
/** Ends the test early on a slow disk. */
const TRIAL_MS = 1000;
/** After this time the disk counts as hung. The system call itself cannot be cancelled. */
const ANSWER_TIMEOUT_MS = 5000;

/** Returns null on a timeout. @throws a system error if no file can be created in `directory` */
export async function trySync(
  directory: string,
  timeoutMs: number = ANSWER_TIMEOUT_MS,
): Promise<SyncTrial | null> {
  const late = Promise.withResolvers<null>();
  using _timer = setTimeout(late.resolve, timeoutMs, null);
  const trial = measure(join(directory, `sync-trial-${randomBytes(6).toString("hex")}.tmp`));
  // Prevents an unhandled rejection after a timeout.
  trial.catch(() => undefined);
  return await Promise.race([trial, late.promise]);
}

async function measure(path: string): Promise<SyncTrial> {
  const file = await open(path, "wx", 0o600);
  try {
    const bytes = randomBytes(WRITE_BYTES);
    const durations: number[] = [];
    const beganMs = performance.now();
    while (durations.length < SYNCS && performance.now() - beganMs < TRIAL_MS) {
      const startMs = performance.now();
      await file.write(bytes);
      await file.datasync();
      durations.push(performance.now() - startMs);
    }
    const sorted = durations.toSorted((a, b) => a - b);
    return {
      medianMs: sorted[sorted.length >> 1] ?? 0,
      slowestMs: sorted.at(-1) ?? 0,
      syncs: sorted.length,
    };
  } finally {
    await file.close();
    await rm(path, { force: true });
  }
}
