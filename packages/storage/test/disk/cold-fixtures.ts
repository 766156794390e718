/** Segments, keys and promise wrappers for the tests of the files of cold values. */
import { randomBytes } from "node:crypto";
import { promisify } from "node:util";
import { crc32 } from "node:zlib";
import type { AtRestKey, AtRestKeys, ColdFiles, ColdSegment } from "../../src/index.ts";

export interface Sample {
  readonly segment: ColdSegment;
  readonly bytes: Buffer;
}

export function sampleOf(id: number, bytes: Buffer): Sample {
  return { segment: { id, sizeBytes: bytes.length, checksum: crc32(bytes) }, bytes };
}

export function sample(id: number, sizeBytes: number): Sample {
  return sampleOf(id, randomBytes(sizeBytes));
}

function keyOf(id: number): AtRestKey {
  return { id, bytes: new Uint8Array(32).fill(id) };
}

/** The first ID is that of the current key. */
export function keysOf(current: number, ...older: number[]): AtRestKeys {
  return {
    nodeId: "node-1",
    current: keyOf(current),
    older: older.map(keyOf),
    acceptsPlainFiles: false,
  };
}

export function write(store: ColdFiles, { segment, bytes }: Sample): Promise<void> {
  return promisify(store.write.bind(store))(segment, bytes);
}

export function rewrite(store: ColdFiles, { segment }: Sample): Promise<void> {
  return promisify(store.rewrite.bind(store))(segment);
}

export function remove(store: ColdFiles, { segment }: Sample): Promise<void> {
  return promisify(store.remove.bind(store))(segment);
}

export function read(
  store: ColdFiles,
  { segment }: Sample,
  [offsetBytes, lengthBytes]: readonly [number, number] = [0, segment.sizeBytes],
): Promise<Buffer> {
  return promisify(store.read.bind(store))({ segment, offsetBytes, lengthBytes });
}

/** Returns whether the entire segment reads back unchanged. */
export async function holds(store: ColdFiles, stored: Sample): Promise<boolean> {
  return (await read(store, stored)).equals(stored.bytes);
}
