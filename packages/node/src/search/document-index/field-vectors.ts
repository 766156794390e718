/** The vectors of one field in full precision, and their compact copies in the vector thread once there are many. */
import type { MapEntry, OrderedMap, OrderedMaps } from "@ferrite/storage";
import type { VectorField } from "../../engine/search/index-definition.ts";
import { DIMENSIONS_MAX } from "../../engine/vectors/memory-map.ts";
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
  /** The thread's name for the field; 0 while the thread is not needed. */
  #space = 0;
  /** Vectors that wait for room in the thread's queue. */
  #unsent = new Set<number>();
  /** Zero vectors have no angle, so the thread cannot hold them. */
  readonly #zeros = new Set<number>();
  /** The range of lengths of all non-zero vectors since the field was last empty. */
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

  update(id: number, vector: Float32Array | undefined): void {
    const key = idKey(id);
    const old = this.#map.get(key);
    const bytes = vector === undefined ? null : new Uint8Array(vector.buffer);
    if (old !== null) {
      const { buffer, valueStart, valueEnd } = old;
      if (bytes !== null && buffer.compare(bytes, 0, bytes.length, valueStart, valueEnd) === 0) {
        return;
      }
      const wasSent = !this.#zeros.delete(id) && !this.#unsent.delete(id) && this.isInThread;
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

  #added(id: number, vector: Float32Array): void {
    const length = lengthOf(vector);
    if (length === 0) {
      this.#zeros.add(id);
      return;
    }
    this.#lengthMin = Math.min(this.#lengthMin, length);
    this.#lengthMax = Math.max(this.#lengthMax, length);
    const { thread } = this.#ports;
    if (this.isInThread && thread.hasRoom) thread.add(this.#space, id, vector);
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
      if (!this.#zeros.has(idOf(entry))) this.#unsent.add(idOf(entry));
    }
  }

  /** Sends waiting vectors for as long as `mayContinue` allows. Returns true if some are left. */
  send(mayContinue: () => boolean): boolean {
    for (const id of this.#unsent) {
      if (!mayContinue()) return true;
      const { buffer, valueStart, valueEnd } = this.#map.get(idKey(id))!;
      const copy = new Uint8Array(buffer.subarray(valueStart, valueEnd));
      this.#ports.thread.add(this.#space, id, new Float32Array(copy.buffer));
      this.#unsent.delete(id);
    }
    return false;
  }

  /** Resolves to null if the thread was lost. */
  async ask(question: ThreadQuestion): Promise<Candidates | null> {
    const others = [...this.#unsent, ...this.#zeros];
    const found = await this.#ports.thread.find({ ...question, space: this.#space });
    return found === null ? null : { found, others };
  }

  close(): void {
    if (this.isInThread) this.#ports.thread.drop(this.#space);
  }

  /** Redis's distances: 1 - cosine, 1 - inner product, or the squared Euclidean distance. Null: the document has no vector. */
  distance(id: number, query: Float32Array, queryLength: number): number | null {
    const entry = this.#map.get(idKey(id));
    if (entry === null) return null;
    const { metric } = this.field;
    if (metric === "L2") return Math.fround(squaredDistance(viewOf(entry), query));
    const stored = viewOf(entry);
    let product = 0;
    let squares = 0;
    for (let at = 0; at < query.length; at++) {
      const number = stored.getFloat32(4 * at, true);
      product += number * query[at];
      squares += number * number;
    }
    if (metric === "IP") return Math.fround(1 - product);
    const cosine = product === 0 ? 0 : product / (Math.sqrt(squares) * queryLength);
    // Rounding the cosine first gives a vector the distance 0 from itself.
    return Math.fround(1 - Math.fround(cosine));
  }

  /** Every vector other than zero within `distance` of a query of this length has at least this cosine with it. */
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

export function lengthOf(vector: Float32Array): number {
  let squares = 0;
  for (let at = 0; at < vector.length; at++) squares += vector[at] * vector[at];
  return Math.sqrt(squares);
}

function viewOf({ buffer, valueStart, valueEnd }: MapEntry): DataView {
  return new DataView(buffer.buffer, buffer.byteOffset + valueStart, valueEnd - valueStart);
}

function squaredDistance(stored: DataView, query: Float32Array): number {
  let sum = 0;
  for (let at = 0; at < query.length; at++) {
    const difference = stored.getFloat32(4 * at, true) - query[at];
    sum += difference * difference;
  }
  return sum;
}
