/**
 * How often a member speaks. What each one hears grows with the cluster, so the intervals do, too: by as much as keeps the
 * traffic of a member from growing faster than the logarithm of their number.
 */
import { MESH_DEGREE } from "./limits.ts";

export interface Pace {
  /** After news, while members get to know each other. */
  readonly leastMs: number;
  /** When nothing happens. */
  readonly mostMs: number;
}

const LEAST_MS = 200;
const MOST_MS = 4000;
/** Up to here nothing is stretched. */
const SMALL_CLUSTER = 3;

export function paceOf(size: number): Pace {
  const stretch = Math.max(1, load(size) / load(SMALL_CLUSTER));
  return { leastMs: LEAST_MS * stretch, mostMs: MOST_MS * stretch };
}

/** Along the mesh, and one more, as an author tells all its neighbours. */
const COPIES_MAX: number = MESH_DEGREE + 1;

/** What comes in when everybody speaks once, over what may. */
function load(size: number): number {
  const copies = Math.min(size - 1, COPIES_MAX);
  return (size * copies) / Math.log2(size + 1);
}
