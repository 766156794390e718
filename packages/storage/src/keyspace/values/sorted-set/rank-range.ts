/** A range of zero-based ranks. */
export interface RankRange {
  readonly from: number;
  /** Exclusive. The range is empty if this is at most `from`. */
  readonly to: number;
}
