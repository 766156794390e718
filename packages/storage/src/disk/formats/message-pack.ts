/**
 * MessagePack as snapshots have it. By this door msgpackr is JavaScript only: its other one loads a native decoder where
 * one is installed, which no test of ours has seen.
 */
import { Packr, Unpackr } from "msgpackr/pack";

// Plain maps, which any version reads, and not msgpackr's own records, whose shapes are told in the stream.
const packr = new Packr({ useRecords: false });
const unpackr = new Unpackr({ useRecords: false, mapsAsObjects: true });

/** Plain data: numbers, strings, arrays, objects. Whole numbers from 2^32 on are floats. */
export function encodeMessagePack(value: unknown): Buffer {
  return packr.pack(value);
}

/** Takes any shape: the caller checks it. Throws an Error when the bytes are not MessagePack. */
export function decodeMessagePack(bytes: Uint8Array): unknown {
  return unpackr.unpack(bytes);
}
