/** Every limit of a thread with vectors. */
export interface ThreadLimits {
  /** Vectors times dimensions of a space, up to which no thread is asked: who serves clients looks through them itself. */
  readonly nearNumbersMax: number;
  /** What the thread has been sent and has not taken: the next waits where it is. */
  readonly sentBytesMax: number;
  /** Pause before a lost thread is started anew; grows with each loss, up to the second one. */
  readonly restartDelayMs: number;
  readonly restartDelayMsMax: number;
}

/** Of all small spaces together that the thread that serves clients looks through itself; the others go to the thread with vectors. */
export const NEAR = {
  spacesMax: 1024,
  bytesMax: 33_554_432,
} as const;

/** See linking-pace.ts. */
export const LINKING = {
  /** Vectors that came within this time are followed by more. */
  busyMs: 50,
  /** Other threads are busy when they take this share of a core in such a time, unless the machine has so many cores. */
  othersBusyShare: 0.4,
  loadWindowMs: 50,
  spareCoresFrom: 4,
  /** While more come and nobody else is busy, a pause is so many times as long as the step before. */
  busyPauses: 12,
  /** A step seems as long as the machine stood still in it, and searches do not end a pause. */
  pauseMsMax: 250,
  /** So many times the time of searches is given to linking without pauses; not more than this, in ms, is put by. */
  searchShare: 4,
  paidMsMax: 1000,
  /** When so much waits while more comes there are no pauses: a search would take several milliseconds. */
  waitingBytesMax: 33_554_432,
} as const;

/** Changes are sent so seldom, in ms, unless there are many. Well within `busyMs`, or the thread would think that no more come. */
export const GATHERED_MS = 25;

export const RESTARTS = {
  /** The pause is so many times longer after each loss. */
  growth: 4,
  /** A thread that has lived so long was sound: what follows is another matter, and the pauses begin anew. */
  soundMs: 900_000,
  /** So many losses in a row are waited for; from the next one on searches are refused while there is no thread. */
  waitedForMax: 2,
} as const;
