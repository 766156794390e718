/**
 * Limits of a vector thread, the worker that indexes and searches vectors. A space is a collection of vectors that is
 * searched as a unit. A thread is "lost" when it crashes or exits.
 */
export interface ThreadLimits {
  /** Vectors times dimensions, up to which a space is searched on the main thread. */
  readonly nearNumbersMax: number;
  /** Bytes sent to the thread and not yet acknowledged. Further vectors wait with their owner. */
  readonly sentBytesMax: number;
  /** Delay before a lost thread is restarted. It grows with each loss, up to `restartDelayMsMax`. */
  readonly restartDelayMs: number;
  readonly restartDelayMsMax: number;
}

/** Totals for the small spaces kept on the main thread. Further spaces go to the vector thread. */
export const NEAR = {
  spacesMax: 1024,
  bytesMax: 33_554_432,
} as const;

/** Tuning for the throttle on inserting ("linking") vectors into the search graph; see linking-throttle.ts. */
export const LINKING = {
  /** More vectors are expected for this long after a change. */
  busyMs: 50,
  /**
   * Other threads count as busy if they use this share of a core over `loadWindowMs`, unless the machine has
   * `spareCoresFrom` cores.
   */
  othersBusyShare: 0.4,
  loadWindowMs: 50,
  spareCoresFrom: 4,
  /** While vectors arrive and other threads are idle, a pause lasts this many times the preceding step. */
  busyPauses: 12,
  /** Caps a pause, because a process stall inflates the measured step and searches do not end a pause. */
  pauseMsMax: 250,
  /** Search time, times this factor, earns credit for linking without pauses, up to `paidMsMax`. */
  searchShare: 4,
  paidMsMax: 1000,
  /**
   * With this much unlinked data while vectors arrive, linking does not pause: a search would take several
   * milliseconds.
   */
  waitingBytesMax: 33_554_432,
} as const;

/**
 * Changes are batched for this long unless there are many. It is well below `busyMs`, so that the thread sees a
 * continuous load.
 */
export const GATHERED_MS = 25;

export const RESTARTS = {
  /** The factor by which the delay grows after each loss. */
  growth: 4,
  /** A thread that lived this long was healthy, so its loss resets the delay. */
  soundMs: 900_000,
  /** Searches wait through this many consecutive losses. After more, they are refused while there is no thread. */
  waitedForMax: 2,
} as const;
