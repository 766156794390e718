/**
 * Large requests and frames pass through buffers that are garbage a moment later. They add almost nothing to the JavaScript heap, so
 * V8 does not collect the young generation, and it collects the whole heap whenever buffers have grown by 64 MB. A young collection
 * frees the same buffers at a small fraction of that cost, so the node runs one before V8's limit is reached.
 */
import { collector } from "./full-gc.ts";

/** Each received byte is copied into about two such buffers, and V8 notices freed buffers one collection late. */
export const YOUNG_COLLECTION_BYTES: number = 8 * 1024 * 1024;

let receivedBytes = 0;

/** Counts bytes from a client or a peer, before they are processed. */
export function countReceivedBytes(length: number): void {
  receivedBytes += length;
  if (receivedBytes >= YOUNG_COLLECTION_BYTES) {
    receivedBytes = 0;
    collector()({ type: "minor" });
  }
}
