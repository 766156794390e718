import { hash } from "node:crypto";

/** The SHA-1 that a node passes to its engine, which may not import `node:crypto`. */
export function sha1(bytes: Uint8Array): Buffer {
  return hash("sha1", bytes, "buffer");
}
