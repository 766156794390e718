/**
 * In-place access to a stored t-digest. New values are appended as unmerged nodes, which are merged when the digest is
 * full.
 *
 *   0   | format 1 | 7 unused bytes | compression f64 | min f64 | max f64 | merged nodes u32 | unmerged nodes u32 |
 *   40  | merged weight f64 | unmerged weight f64 | number of compressions f64 |
 *   64  | mean f64 | weight f64 |  for each node
 */
import type { EntryRef } from "@ferrite/storage";
import type { KeyContext } from "../command.ts";
import { isCount, SKETCH_BYTES_MAX, SketchValue } from "../sketch/sketch-value.ts";
import { mergeWithin, type Centroids } from "./centroids.ts";

const FORM = 1;
const COMPRESSION_AT = 8;
const MIN_AT = 16;
const MAX_AT = 24;
const MERGED_AT = 32;
const UNMERGED_AT = 36;
const MERGED_WEIGHT_AT = 40;
const UNMERGED_WEIGHT_AT = 48;
const COMPRESSIONS_AT = 56;
const HEADER_BYTES = 64;
const NODE_BYTES = 16;
/** Larger counts are not exact as doubles. */
const WEIGHT_MAX: number = Number.MAX_SAFE_INTEGER;
/** See `Centroids.unit`: for digests with a value beyond `PLAIN_VALUE_MAX`. */
const LARGE_UNIT = 2 ** 64;
const PLAIN_VALUE_MAX = Number.MAX_VALUE / LARGE_UNIT;

export const DEFAULT_COMPRESSION = 100;

/** A digest's storage: a value in the keyspace, or a temporary buffer while the digest is built. */
type DigestBytes = Pick<SketchValue, "view" | "open">;

function capacityFor(compression: number): number {
  return 6 * compression + 10;
}

/** Validates the bytes of a RESTORE payload. */
export function isDigest(view: DataView): boolean {
  if (view.byteLength < HEADER_BYTES || view.getUint8(0) !== FORM) return false;
  const digest = new Digest({ view, open: () => undefined });
  const { compression, capacity, joined, others, min, max } = digest;
  const nodes = joined + others;
  if (!isCount(compression) || compression === 0 || !isCount(digest.compressions)) return false;
  if (view.byteLength !== HEADER_BYTES + capacity * NODE_BYTES || nodes > capacity) return false;
  // A mean may have overflowed at an earlier feature level, which `centroids` repairs.
  const isLarge = Math.max(-min, max) > PLAIN_VALUE_MAX;
  const totals = [0, 0];
  for (let node = 0; node < nodes; node++) {
    const at = HEADER_BYTES + node * NODE_BYTES;
    const weight = view.getFloat64(at + 8, true);
    if (!isCount(weight) || weight === 0) return false;
    if (!isLarge && !Number.isFinite(view.getFloat64(at, true))) return false;
    totals[node < joined ? 0 : 1] += weight;
  }
  return (
    (nodes === 0 ? min === Infinity && max === -Infinity : min <= max) &&
    totals[0] === digest.mergedWeight &&
    totals[1] === digest.unmergedWeight &&
    digest.weight <= WEIGHT_MAX
  );
}

export class Digest {
  readonly #value: DigestBytes;

  constructor(value: DigestBytes) {
    this.#value = value;
  }

  static at(context: KeyContext, ref: EntryRef): Digest {
    return new Digest(new SketchValue(context.keyspace, ref));
  }

  /** Creates an empty digest outside the keyspace. Returns null if it would be too large. */
  static draft(
    compression: number,
  ): { readonly digest: Digest; readonly bytes: Uint8Array } | null {
    const length = HEADER_BYTES + capacityFor(compression) * NODE_BYTES;
    if (!(length <= SKETCH_BYTES_MAX)) return null;
    const bytes = new Uint8Array(length);
    const view = new DataView(bytes.buffer);
    view.setUint8(0, FORM);
    view.setFloat64(COMPRESSION_AT, compression, true);
    const digest = new Digest({ view, open: () => undefined });
    digest.reset();
    return { digest, bytes };
  }

  get compression(): number {
    return this.#value.view.getFloat64(COMPRESSION_AT, true);
  }

  get capacity(): number {
    return capacityFor(this.compression);
  }

  /** Infinity when it is empty. */
  get min(): number {
    return this.#value.view.getFloat64(MIN_AT, true);
  }

  /** -Infinity when it is empty. */
  get max(): number {
    return this.#value.view.getFloat64(MAX_AT, true);
  }

  get joined(): number {
    return this.#value.view.getUint32(MERGED_AT, true);
  }

  get others(): number {
    return this.#value.view.getUint32(UNMERGED_AT, true);
  }

  get mergedWeight(): number {
    return this.#value.view.getFloat64(MERGED_WEIGHT_AT, true);
  }

  get unmergedWeight(): number {
    return this.#value.view.getFloat64(UNMERGED_WEIGHT_AT, true);
  }

  /** The number of compressions so far. */
  get compressions(): number {
    return this.#value.view.getFloat64(COMPRESSIONS_AT, true);
  }

  get weight(): number {
    return this.mergedWeight + this.unmergedWeight;
  }

  reset(): void {
    this.#value.open();
    const { view } = this.#value;
    view.setFloat64(MIN_AT, Infinity, true);
    view.setFloat64(MAX_AT, -Infinity, true);
    view.setUint32(MERGED_AT, 0, true);
    view.setUint32(UNMERGED_AT, 0, true);
    for (const at of [MERGED_WEIGHT_AT, UNMERGED_WEIGHT_AT, COMPRESSIONS_AT])
      view.setFloat64(at, 0, true);
  }

  /** Returns false if the total weight would overflow. */
  add(mean: number, weight = 1): boolean {
    if (this.weight + weight > WEIGHT_MAX) return false;
    this.#value.open();
    if (this.joined + this.others >= this.capacity - 1) this.join(this.capacity - 1);
    const { view } = this.#value;
    const at = HEADER_BYTES + (this.joined + this.others) * NODE_BYTES;
    view.setFloat64(at, mean, true);
    view.setFloat64(at + 8, weight, true);
    view.setUint32(UNMERGED_AT, this.others + 1, true);
    view.setFloat64(UNMERGED_WEIGHT_AT, this.unmergedWeight + weight, true);
    if (mean < this.min) view.setFloat64(MIN_AT, mean, true);
    if (mean > this.max) view.setFloat64(MAX_AT, mean, true);
    return true;
  }

  /** Adds the centroids of another digest. Returns false if the total weight would overflow. */
  merge({ means, weights, count, unit }: Centroids): boolean {
    this.join();
    for (let node = 0; node < count; node++) {
      if (!this.add(means[node] * unit, weights[node])) return false;
    }
    return true;
  }

  /** Compresses the digest if it has unmerged nodes or more than `countMax` nodes. */
  join(countMax: number = Infinity): void {
    if (this.#isJoined(countMax)) return;
    const { means, weights, count, totalWeight, unit } = this.centroids(countMax);
    this.#value.open();
    const { view } = this.#value;
    for (let node = 0; node < count; node++) {
      const at = HEADER_BYTES + node * NODE_BYTES;
      view.setFloat64(at, means[node] * unit, true);
      view.setFloat64(at + 8, weights[node], true);
    }
    // Zero the unused nodes, so that equal digests have equal bytes.
    for (let node = count; node < this.joined + this.others; node++) {
      const at = HEADER_BYTES + node * NODE_BYTES;
      view.setFloat64(at, 0, true);
      view.setFloat64(at + 8, 0, true);
    }
    view.setUint32(MERGED_AT, count, true);
    view.setUint32(UNMERGED_AT, 0, true);
    view.setFloat64(MERGED_WEIGHT_AT, totalWeight, true);
    view.setFloat64(UNMERGED_WEIGHT_AT, 0, true);
    view.setFloat64(COMPRESSIONS_AT, this.compressions + 1, true);
  }

  /** Returns the compressed centroids without changing the digest. */
  centroids(countMax: number = Infinity): Centroids {
    const { view } = this.#value;
    const nodes = this.joined + this.others;
    const means = new Float64Array(nodes);
    const weights = new Float64Array(nodes);
    for (let node = 0; node < nodes; node++) {
      const at = HEADER_BYTES + node * NODE_BYTES;
      means[node] = view.getFloat64(at, true);
      weights[node] = view.getFloat64(at + 8, true);
    }
    const unit = this.#unit();
    const [min, max] = [this.min / unit, this.max / unit];
    if (unit !== 1) {
      for (let node = 0; node < nodes; node++) {
        // A mean that overflowed at an earlier feature level is lost, so its weight goes to the previous mean.
        means[node] = Number.isFinite(means[node]) ? means[node] / unit : (means[node - 1] ?? min);
      }
    }
    const count = this.#isJoined(countMax)
      ? nodes
      : mergeWithin(means, weights, this.compression, countMax);
    return { means, weights, count, totalWeight: this.weight, min, max, unit };
  }

  #isJoined(countMax: number): boolean {
    return this.others === 0 && this.joined <= countMax;
  }

  #unit(): number {
    const isLarge = Math.max(-this.min, this.max) > PLAIN_VALUE_MAX;
    return isLarge ? LARGE_UNIT : 1;
  }
}
