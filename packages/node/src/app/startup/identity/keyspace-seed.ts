import { createHash } from "node:crypto";

/** Of the hash of keys: from the cluster's id, so that SCAN cursors mean the same on every node. */
export function keyspaceSeed(clusterId: string): number {
  return createHash("sha256").update(clusterId).digest().readUInt32LE(0);
}
