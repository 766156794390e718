/** Members by their places in the order, from 0. */
export interface RankRange {
  readonly from: number;
  /** Behind the last one; at or before `from` when there are none. */
  readonly to: number;
}
