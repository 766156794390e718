/**
 * The layout of the memory that the main thread shares with progress-worker.ts, which writes the running command's log
 * position to `apply-progress.json`.
 */
import type { ApplyProgress } from "../../../cluster/replica/safe-mode/apply-progress.ts";

/** Slots of `entry`. */
export const INDEX = 0;
export const TERM = 1;

/** Slots of `cells`. The step is 2n - 1 while command n of the entry runs, and 2n after it. */
export const STEP = 0;
/** 1 while the file may say that a command is running. */
export const MARKED = 1;
/** The main thread increments REQUESTED to have the file written at once. The worker copies it to WRITTEN afterwards. */
export const REQUESTED = 2;
export const WRITTEN = 3;
/** 1 while the worker takes no samples, or is about to stop. The main thread clears it and posts a message when the next command starts. */
export const PAUSED = 4;
export const CLOSING = 5;

export interface SharedProgress {
  readonly entry: Float64Array;
  readonly cells: Int32Array;
  readonly path: string;
  readonly header: { readonly format: number; readonly clusterId: string };
  readonly progress: ApplyProgress;
}
