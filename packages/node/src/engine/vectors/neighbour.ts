export interface Neighbour {
  readonly id: number;
  /** Cosine of the angle between the two, about. */
  readonly similarity: number;
}
