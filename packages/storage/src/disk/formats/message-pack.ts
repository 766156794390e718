/**
 * MessagePack for snapshots. This entry point of msgpackr is pure JavaScript. Its default one loads a native decoder if one is
 * installed, which our tests do not cover.
 */
import { Packr, Unpackr } from "msgpackr/pack";

// Uses plain maps, which any version can read, instead of msgpackr's record extension, which defines shapes in the stream.
const packr = new Packr({ useRecords: false });
const unpackr = new Unpackr({ useRecords: false, mapsAsObjects: true });

/** Encodes plain data: numbers, strings, arrays and objects. Integers from 2^32 on are encoded as floats. */
export function encodeMessagePack(value: unknown): Buffer {
  return packr.pack(value);
}

/** The caller must validate the result's shape. Throws an Error if the bytes are not MessagePack. */
export function decodeMessagePack(bytes: Uint8Array): unknown {
  return unpackr.unpack(bytes);
}
