/** Reads vector sets from the keyspace. */
import { ValueType, Quantization, type KeyspaceApi, type VectorSets } from "@ferrite/storage";
import { withDatabase } from "../../engine/commands/arguments/database.ts";
import { hasDirection } from "../vectors/cosine.ts";

export interface SetKey {
  readonly key: Buffer;
  readonly database: number;
  readonly uid: number;
}

export interface StoredState {
  /** The keyspace of the current state. */
  readonly keyspace: KeyspaceApi;
}

/** A lookup at this time also finds expired keys that have not been removed. */
const NEVER_MS = 0;

/**
 * Opens the set with this `uid`, or returns null if the key does not hold it. The result is valid for this event loop
 * tick.
 */
export function openSet(
  { keyspace }: StoredState,
  { key, database, uid }: SetKey,
): VectorSets | null {
  const ref = withDatabase(keyspace, database, () => keyspace.find(key, 0, key.length, NEVER_MS));
  if (ref === 0 || keyspace.type(ref) !== ValueType.VectorSet) return null;
  keyspace.vectorSets.open(ref);
  return keyspace.vectorSets.uid === uid ? keyspace.vectorSets : null;
}

const FLOAT_BYTES = 4;

/**
 * Reads the current element's vector into `numbers`, without scaling it, as only the direction matters. Returns false
 * if it has no direction.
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
