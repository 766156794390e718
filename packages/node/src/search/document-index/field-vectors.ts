/**
 * The vectors of one field in full precision. Once there are many, quantized copies also go to the vector thread, a
 * worker that searches them by cosine. "Length" means the Euclidean norm here.
 */
import type { OrderedMap, OrderedMaps } from "@ferrite/storage";
import type { VectorField } from "../../engine/search/index-definition.ts";
import type { Vector } from "../../engine/search/query.ts";
import { vectorTypeOf } from "../../engine/search/terms.ts";
import { DIMENSIONS_MAX } from "../vectors/memory-map.ts";
import type { VectorSearch } from "../worker/vector-messages.ts";
import type { VectorsThread } from "../worker/vectors-thread.ts";
import { idKey, idOf } from "./postings.ts";

const LEAF_BYTES = 8000;
/** Up to this ratio of the longest to the shortest vector, all metrics give nearly the order of the angles. */
const EQUAL_LENGTHS_RATIO = 1.001;
/** More than the rounding error of a distance, as a share of its magnitude. */
const ROUNDING = 1e-6;

export interface VectorPorts {
  readonly thread: VectorsThread;
  readonly scannedNumbersMax: number;
  newSpace(): number;
}

export type ThreadQuestion =
  | Omit<Extract<VectorSearch, { kind: "nearest" }>, "space">
  | Omit<Extract<VectorSearch, { kind: "within" }>, "space">;

/** `found`: the thread's result, best first if it compared the vectors. `others`: IDs of vectors that the thread lacks. */
export interface Candidates {
  readonly found: Uint32Array;
  readonly others: readonly number[];
}

export class FieldVectors {
  readonly field: VectorField;
  readonly #ports: VectorPorts;
  readonly #map: OrderedMap;
  /** The ID of this field's vectors in the thread; 0 while the thread is not needed. */
  #space = 0;
  /** Vectors that wait for room in the thread's queue. */
  #unsent = new Set<number>();
  /**
   * Documents that the thread cannot hold, because they have several vectors, or one whose norm is zero or extreme
   * (`hasAngle`).
   */
  readonly #unheld = new Set<number>();
  /** The range of lengths of the vectors that are not in `#unheld`, since the field was last empty. */
  #lengthMin = Infinity;
  #lengthMax = 0;

  constructor(field: VectorField, maps: OrderedMaps, ports: VectorPorts) {
    this.field = field;
    this.#ports = ports;
    this.#map = maps.newMap({ element: "pair", leafBytesMax: LEAF_BYTES });
  }

  get size(): number {
    return this.#map.size;
  }

  get isInThread(): boolean {
    return this.#space !== 0;
  }

  /** Whether the nearest vectors by angle are also the nearest by the field's metric. */
  get isOrderedByAngle(): boolean {
    const hasEqualLengths = this.#lengthMax <= this.#lengthMin * EQUAL_LENGTHS_RATIO;
    return this.field.metric === "COSINE" || hasEqualLengths;
  }

  /** Whether comparing this many vectors takes less time than asking the thread. */
  isFew(count: number): boolean {
    return count * this.field.dimensions <= this.#ports.scannedNumbersMax;
  }

  /** `vector` holds all vectors of the document, one after another. */
  update(id: number, vector: Vector | undefined): void {
    const key = idKey(id);
    const old = this.#map.get(key);
    const bytes = vector === undefined ? null : new Uint8Array(vector.buffer);
    if (old !== null) {
      const { buffer, valueStart, valueEnd } = old;
      if (bytes !== null && buffer.compare(bytes, 0, bytes.length, valueStart, valueEnd) === 0) {
        return;
      }
      const wasSent = !this.#unheld.delete(id) && !this.#unsent.delete(id) && this.isInThread;
      if (wasSent) this.#ports.thread.remove(this.#space, id);
    }
    if (vector === undefined) {
      this.#map.delete(key);
      if (this.size === 0) [this.#lengthMin, this.#lengthMax] = [Infinity, 0];
      return;
    }
    this.#map.set(key, bytes);
    this.#added(id, vector);
  }

  #added(id: number, vector: Vector): void {
    const length = lengthOf(vector);
    if (vector.length > this.field.dimensions || !hasAngle(length)) {
      this.#unheld.add(id);
      return;
    }
    this.#lengthMin = Math.min(this.#lengthMin, length);
    this.#lengthMax = Math.max(this.#lengthMax, length);
    const { thread } = this.#ports;
    if (this.isInThread && thread.hasRoom) thread.add(this.#space, id, narrowed(vector));
    else if (this.isInThread) this.#unsent.add(id);
    else if (!this.isFew(this.size) && vector.length <= DIMENSIONS_MAX) {
      this.#space = this.#ports.newSpace();
      this.sendAllAgain();
    }
  }

  /** Queues every vector for sending, because the thread has none of them. */
  sendAllAgain(): void {
    if (!this.isInThread) return;
    this.#unsent = new Set();
    for (let entry = this.#map.at(0); entry !== null; entry = this.#map.next()) {
      if (!this.#unheld.has(idOf(entry))) this.#unsent.add(idOf(entry));
    }
  }

  /** Sends waiting vectors for as long as `mayContinue` allows. Returns true if some are left. */
  send(mayContinue: () => boolean): boolean {
    for (const id of this.#unsent) {
      if (!mayContinue()) return true;
      const { buffer, valueStart, valueEnd } = this.#map.get(idKey(id))!;
      const copy = new Uint8Array(buffer.subarray(valueStart, valueEnd));
      const vector = new (vectorTypeOf(this.field))(copy.buffer);
      this.#ports.thread.add(this.#space, id, narrowed(vector));
      this.#unsent.delete(id);
    }
    return false;
  }

  /** Resolves to null if the thread has crashed. */
  async ask(question: ThreadQuestion): Promise<Candidates | null> {
    const others = [...this.#unsent, ...this.#unheld];
    const found = await this.#ports.thread.find({ ...question, space: this.#space });
    return found === null ? null : { found, others };
  }

  close(): void {
    if (this.isInThread) this.#ports.thread.drop(this.#space);
  }

  /** Returns the bytes of a document's vectors, which are valid until the next use of the index. */
  of(id: number): DataView | null {
    const entry = this.#map.get(idKey(id));
    if (entry === null) return null;
    const { buffer, valueStart, valueEnd } = entry;
    return new DataView(buffer.buffer, buffer.byteOffset + valueStart, valueEnd - valueStart);
  }

  /** Returns the distance of the nearest stored vector, as in Redis: 1 - cosine, 1 - inner product, or the squared Euclidean distance. */
  distance(stored: DataView, query: Vector, queryLength: number): number {
    const { metric } = this.field;
    const isWide = query instanceof Float64Array;
    const round = isWide ? Number : Math.fround;
    let least = Infinity;
    for (let start = 0; start < stored.byteLength; start += query.byteLength) {
      let sum = 0;
      let squares = 0;
      for (let at = 0; at < query.length; at++) {
        const number = isWide
          ? stored.getFloat64(start + 8 * at, true)
          : stored.getFloat32(start + 4 * at, true);
        const difference = number - query[at];
        sum += metric === "L2" ? difference * difference : number * query[at];
        squares += number * number;
      }
      // Rounding the cosine first gives a vector the distance 0 from itself.
      if (metric === "COSINE" && sum !== 0) sum = round(sum / (Math.sqrt(squares) * queryLength));
      const distance = round(metric === "L2" ? sum : 1 - sum);
      // A sum that overflows to NaN counts as infinitely far.
      if (distance < least) least = distance;
    }
    return least;
  }

  /**
   * Converts a maximum distance in the field's metric into a minimum cosine, by which the thread searches. Every vector
   * of the thread within `distance` of a query of this length has at least that cosine with it.
   */
  cosineMin(distance: number, queryLength: number): number {
    const bound = distance + ROUNDING * Math.max(1, Math.abs(distance));
    const [shortest, longest] = [this.#lengthMin, this.#lengthMax];
    if (this.field.metric === "COSINE") return 1 - bound;
    if (this.field.metric === "IP") {
      return (1 - bound) / (queryLength * (bound < 1 ? longest : shortest));
    }
    // By the law of cosines, at the vector length that allows the widest angle.
    const rest = queryLength ** 2 - bound;
    const length = Math.min(Math.max(Math.sqrt(Math.max(rest, 0)), shortest), longest);
    return (length ** 2 + rest) / (2 * length * queryLength);
  }
}

export function lengthOf(vector: Vector): number {
  let squares = 0;
  for (let at = 0; at < vector.length; at++) squares += vector[at] * vector[at];
  return Math.sqrt(squares);
}

/** Whether a vector of this length keeps its direction in 32-bit floats, which the thread uses. */
export function hasAngle(length: number): boolean {
  return length > 1e-30 && length < 1e30;
}

function narrowed(vector: Vector): Float32Array {
  return vector instanceof Float32Array ? vector : new Float32Array(vector);
}
