/** Tries how long a disk takes until something is on it, by writing a small file again and again for a moment. */
import { randomBytes } from "node:crypto";
import { open, rm } from "node:fs/promises";
import { join } from "node:path";

export interface SyncTrial {
  readonly medianMs: number;
  readonly slowestMs: number;
  readonly syncs: number;
}

/** As much as a group of small writes. */
const WRITE_BYTES = 4096;
const SYNCS = 20;
/** A slow disk is known after fewer. */
const TRIAL_MS = 1000;
/** Without an answer for so long it hangs. The call itself can not be ended. */
const ANSWER_TIMEOUT_MS = 5000;

/** Null: the disk did not answer. @throws a system error when there can be no file in `directory` */
export async function trySync(
  directory: string,
  timeoutMs: number = ANSWER_TIMEOUT_MS,
): Promise<SyncTrial | null> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<null>((resolve) => {
    timer = setTimeout(() => resolve(null), timeoutMs);
  });
  const trial = measure(join(directory, `sync-trial-${randomBytes(6).toString("hex")}.tmp`));
  // When its time was up nobody waits for how it ends.
  trial.catch(() => undefined);
  try {
    return await Promise.race([trial, late]);
  } finally {
    clearTimeout(timer);
  }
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
