/**
 * The publishing intervals. They grow with the cluster, so that a member's incoming traffic grows only with the
 * logarithm of its size.
 */
import { MESH_DEGREE } from "./limits.ts";

export interface Intervals {
  /** The interval after a change. */
  readonly leastMs: number;
  /** The interval when nothing changes. */
  readonly mostMs: number;
}

const LEAST_MS = 200;
const MOST_MS = 4000;
/** Up to this size, the base intervals apply. */
const SMALL_CLUSTER = 3;

export function intervalsFor(size: number): Intervals {
  const stretch = Math.max(1, load(size) / load(SMALL_CLUSTER));
  return { leastMs: LEAST_MS * stretch, mostMs: MOST_MS * stretch };
}

/**
 * The copies of a message that a member receives: those from the mesh, and one from the author, who sends to all its
 * neighbors.
 */
const COPIES_MAX: number = MESH_DEGREE + 1;

/** The messages that a member receives per interval, divided by the allowed logarithmic growth. */
function load(size: number): number {
  const copies = Math.min(size - 1, COPIES_MAX);
  return (size * copies) / Math.log2(size + 1);
}
