/** A few vectors of a graph, by which the way into it is found. */
import type { CompactQuery } from "./compact-query.ts";
import type { CompactVector } from "./compact-vector.ts";
import type { NearestFew } from "./nearest-few.ts";

export interface Landmarks {
  readonly size: number;
  readonly usedBytes: number;
  add(id: number, vector: CompactVector): void;
  remove(id: number): boolean;
  /** `held`: how many of the best a walk holds, where they are a graph. */
  nearest(query: CompactQuery, found: NearestFew, held: number): void;
  work(): boolean;
  review(): boolean;
}
