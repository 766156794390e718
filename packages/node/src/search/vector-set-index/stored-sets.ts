/** Vector sets as the keyspace has them now. */
import { ValueType, Quantization, type KeyspaceApi, type VectorSets } from "@ferrite/storage";
import { withDatabase } from "../../engine/commands/arguments/database.ts";

export interface StoredState {
  /** Of the state that serves now. */
  readonly keyspace: KeyspaceApi;
}

/** Before all time: what has expired is there until it is removed. */
const NEVER_MS = 0;

export class StoredSets {
  readonly #state: StoredState;

  constructor(state: StoredState) {
    this.#state = state;
  }

  /** In which the command that runs finds its keys. */
  get database(): number {
    return this.#state.keyspace.database;
  }

  /** Another object when a received snapshot brought another state. */
  get all(): VectorSets {
    return this.#state.keyspace.vectorSets;
  }

  /** Opens the set that has this number if the key has it; else null. What is read of it is good until this turn ends. */
  open(place: {
    readonly key: Buffer;
    readonly database: number;
    readonly uid: number;
  }): VectorSets | null {
    const { keyspace } = this.#state;
    const { key, database, uid } = place;
    const ref = withDatabase(keyspace, database, () => {
      return keyspace.find(key, 0, key.length, NEVER_MS);
    });
    if (ref === 0 || keyspace.type(ref) !== ValueType.VectorSet) return null;
    keyspace.vectorSets.open(ref);
    return keyspace.vectorSets.uid === uid ? keyspace.vectorSets : null;
  }
}

const FLOAT_BYTES = 4;

/**
 * Where the vector of an element points. Its length does not matter, and so the numbers need not be those that were sent.
 * Of the element on which `sets` stands, into `numbers`. False: it has no direction.
 */
export function readDirection(sets: VectorSets, numbers: Float32Array): boolean {
  const { buffer, vectorStart, quantization } = sets;
  if (quantization === Quantization.Bit) {
    for (let at = 0; at < numbers.length; at++) {
      numbers[at] = (buffer[vectorStart + (at >>> 3)] >>> (at & 7)) & 1 ? 1 : -1;
    }
  } else if (quantization === Quantization.Byte) {
    for (let at = 0; at < numbers.length; at++) {
      numbers[at] = (buffer[vectorStart + at] << 24) >> 24;
    }
  } else {
    const bytes = new Uint8Array(numbers.buffer, numbers.byteOffset, numbers.byteLength);
    buffer.copy(bytes, 0, vectorStart, vectorStart + numbers.length * FLOAT_BYTES);
  }
  return hasDirection(numbers);
}

/** Zero has none, nor has what is not finite. */
export function hasDirection(numbers: Float32Array): boolean {
  let squares = 0;
  for (let at = 0; at < numbers.length; at++) squares += numbers[at] * numbers[at];
  return squares > 0 && squares < Infinity;
}
