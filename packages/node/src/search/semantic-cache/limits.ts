/** Every limit of the index of answers. */
export interface AnswerLimits {
  /** One turn of the event loop gives so much time to reading answers, or to comparing them; the rest waits for the next. */
  readonly sliceMs: number;
  /** Answers of one node that can be found; more are kept and not found. Also how many keys may wait to be looked at. */
  readonly answersMax: number;
  /** Places and numbers of dimensions that they may belong to. */
  readonly spacesMax: number;
  /** Answers times dimensions of a place, up to which it is searched without the thread with the vectors. */
  readonly nearNumbersMax: number;
  /** What the thread with the vectors has been sent and has not taken: the next waits in the keyspace. */
  readonly sentBytesMax: number;
  /** Longer questions are found by what they mean alone. */
  readonly questionBytesMax: number;
  /** Answers to one question that are looked at, the newest first. One behind so many that have just ended is found by what it means alone. */
  readonly sameQuestionsMax: number;
  readonly searchesMax: number;
  /** Answers that a query compares in full precision where their compact forms are too alike. Among more it may not find the very nearest. */
  readonly rivalsMax: number;
  /** So long a search waits for answers that are still being read, and for the thread. One for all that are similar may take longer. */
  readonly searchMsMax: number;
  /** Answers of which the nearest others are looked for at once, and for how long; then it is left at those that were found. */
  readonly comparedMax: number;
  readonly comparingMsMax: number;
  /** Pause before a lost thread is started anew; four times as long after each loss, up to the second one. */
  readonly restartDelayMs: number;
  readonly restartDelayMsMax: number;
}

export const DEFAULT_ANSWER_LIMITS: AnswerLimits = {
  sliceMs: 1,
  answersMax: 2 ** 23,
  spacesMax: 2 ** 20,
  // Some 0.1 ms: 4,096 answers of 384 dimensions, 1,024 of 1,536.
  nearNumbersMax: 1536 * 1024,
  sentBytesMax: 8 * 1024 * 1024,
  questionBytesMax: 64 * 1024,
  sameQuestionsMax: 256,
  searchesMax: 1024,
  rivalsMax: 1024,
  searchMsMax: 10_000,
  comparedMax: 200,
  comparingMsMax: 5000,
  restartDelayMs: 100,
  restartDelayMsMax: 600_000,
};
