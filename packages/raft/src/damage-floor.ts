/**
 * The floor is the former end of a log whose tail was lost to corruption.
 *
 *      1 ......... intact ......... | x x x x x corrupt x x x x | floor
 *      kept                           lost, and perhaps            (index, term) of the
 *                                     acknowledged once            last entry there was
 *
 * Every entry that this node acknowledged is at or before the floor. While its durable log is behind the floor, the node honours those
 * acknowledgements without having the entries: it votes for no candidate whose log is behind the floor, and it does not campaign.
 * packages/raft/DESIGN.md has the safety argument.
 */
import type { Index, Term } from "./types.ts";

/** A log position: the entry at `index` has `term`. */
export interface LogPosition {
  readonly index: Index;
  readonly term: Term;
}

/**
 * Whether a log that ends at `end` is at least as up to date as one that ends at `other` (paper, section 5.4.1). The later term wins,
 * and the index decides only between equal terms.
 */
export function isAtLeast(end: LogPosition, other: LogPosition): boolean {
  return end.term > other.term || (end.term === other.term && end.index >= other.index);
}
