/** Builds a vector set at a key while its RDB payload is read. */
import {
  Quantization,
  vectorBytes,
  type ByteRange,
  type VectorForm,
  type VectorSets,
} from "@ferrite/storage";
import { RdbValueError } from "../../rdb/value-input.ts";
import type { VectorElement, VectorSetFacts } from "../../rdb/value-visitor.ts";
import {
  ATTRIBUTE_BYTES_MAX,
  DIMENSIONS_MAX,
  LINKS_DEFAULT,
  LINKS_MAX,
  NAME_BYTES_MAX,
} from "./limits.ts";
import { isProjection } from "./projection.ts";
import { wholeOf } from "../arguments/argument-range.ts";

export class RestoredVectorSet {
  readonly #sets: VectorSets;
  readonly #vectorBytes: number;

  constructor(sets: VectorSets, key: ByteRange, facts: VectorSetFacts, nowMs: number) {
    const form = formOf(facts);
    this.#sets = sets;
    this.#vectorBytes = vectorBytes(form);
    sets.make(key, form, nowMs);
  }

  /** Returns false for a duplicate element name. */
  add({ name, attribute, vector, norm, range }: VectorElement): boolean {
    if (vector.length !== this.#vectorBytes) throw new RdbValueError("a vector has another length");
    if (name.length > NAME_BYTES_MAX || attribute.length > ATTRIBUTE_BYTES_MAX) {
      throw new RdbValueError("a name or an attribute is too long");
    }
    return this.#sets.put(wholeOf(name), { bytes: vector, norm, range }, wholeOf(attribute));
  }
}

function formOf({
  dimensions,
  quantization,
  links,
  inputDimensions,
  matrix,
}: VectorSetFacts): VectorForm {
  const known = Object.values(Quantization).find((one) => one === quantization);
  const areDimensions = [dimensions, inputDimensions].every((count) => count <= DIMENSIONS_MAX);
  if (known === undefined || dimensions === 0 || !areDimensions || links > LINKS_MAX) {
    throw new RdbValueError("a vector set has an unknown form");
  }
  if (matrix !== null && !isProjection(matrix, inputDimensions, dimensions)) {
    throw new RdbValueError("vectors are reduced in an unknown way");
  }
  // Older payloads do not record M.
  return { quantization: known, links: links || LINKS_DEFAULT, dimensions, inputDimensions };
}
