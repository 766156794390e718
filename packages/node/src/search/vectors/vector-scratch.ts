/**
 * Scratch state for converting vectors of one size to their compact form. It keeps nothing between calls, so all spaces
 * share it.
 */
import { CompactQuery, CompactVector } from "./compact-vector.ts";
import { NearestFew } from "../../engine/vectors/nearest-few.ts";
import { Rotation } from "./rotation.ts";
import { RowForm } from "./row-form.ts";
import { squaredLength } from "./cosine.ts";

export class VectorScratch {
  readonly form: RowForm;
  readonly vector: CompactVector;
  readonly query: CompactQuery;
  readonly found: NearestFew = new NearestFew();
  readonly #rotation: Rotation;
  readonly #numbers: Float64Array;

  constructor(dimensions: number) {
    this.form = new RowForm(dimensions);
    this.vector = new CompactVector(this.form);
    this.query = new CompactQuery(this.form.dimensions);
    this.#rotation = new Rotation(this.form.dimensions);
    this.#numbers = new Float64Array(this.form.dimensions);
  }

  /** Fills `vector`. */
  shorten(numbers: Float32Array): void {
    this.#turn(numbers);
    this.vector.write(this.#numbers);
  }

  /** Fills `query`. */
  ask(numbers: Float32Array, wantsBest: boolean): void {
    this.#turn(numbers);
    this.query.wantsBest = wantsBest;
    this.query.write(this.#numbers);
  }

  /** Writes the normalized, rotated vector to `#numbers`. */
  #turn(vector: Float32Array): void {
    const length = Math.sqrt(squaredLength(vector));
    if (!(length > 0 && length < Infinity)) {
      throw new RangeError("A vector without a direction is near nothing.");
    }
    const numbers = this.#numbers;
    const factor = 1 / length;
    for (let place = 0; place < vector.length; place++) numbers[place] = vector[place] * factor;
    numbers.fill(0, vector.length);
    this.#rotation.turn(numbers);
  }
}

const benches = new Map<number, VectorScratch>();

export function vectorScratchFor(dimensions: number): VectorScratch {
  return benches.getOrInsertComputed(dimensions, () => new VectorScratch(dimensions));
}
