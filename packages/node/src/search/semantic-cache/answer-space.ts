/** Answers that can be compared with each other: those of a place with as many dimensions. */
export interface AnswerSpace {
  /** From 1 on. Another space may get it when this one is empty. */
  readonly number: number;
  /** What the keys of its place begin with; see `placePrefix`. */
  readonly prefix: string;
  readonly dimensions: number;
  count: number;
  /** Another one of the same place. */
  other: AnswerSpace | null;
  /** The oldest and the youngest of its answers, as rows of the table; see SpaceRows. */
  first: number;
  last: number;
  /** Others with as many answers; see SpacesBySize. */
  nextOfSize: AnswerSpace | null;
  previousOfSize: AnswerSpace | null;
  /** The oldest answer whose vector the thread is still to be sent, or NO_ROW; see VectorFeeder. */
  unsent: number;
  /** Which thread was sent the older ones. */
  thread: number;
  /** It stands in line to be sent, and who comes next. */
  isInLine: boolean;
  nextInLine: AnswerSpace | null;
}
