/** The identity that an encrypted file is bound to. A copy under another name, node or cluster cannot be decrypted. */
import { createHash } from "node:crypto";

export interface FileIdentity {
  /** What the file is for: `log`, `snapshot`, `cold`, `votes`, or the kind of a small encrypted file (sealed-bytes.ts). */
  readonly kind: string;
  /** The file name without its directory. It includes the segment number or snapshot position. */
  readonly name: string;
  /** Null for a file that was created before the cluster existed, and is bound only to the node. */
  readonly clusterId: string | null;
  readonly groupId: number;
}

/** Shared by all kinds of encrypted file. `fileContext` hashes it, so changing it makes existing files unreadable. */
const envelopeVersion = 1;

export const fileContextBytes = 32;

/**
 * The SHA-256 hash of the identity, which is part of every AAD in the file. The parts are length-prefixed, so that no two identities
 * have the same encoding.
 */
export function fileContext(identity: FileIdentity, nodeId: string): Uint8Array {
  const parts = [
    "ferrite at rest",
    String(envelopeVersion),
    identity.kind,
    identity.name,
    String(identity.groupId),
    nodeId,
    // An empty cluster ID must hash differently from no cluster.
    ...(identity.clusterId === null ? [] : [identity.clusterId]),
  ];
  const hash = createHash("sha256");
  for (const part of parts) {
    hash.update(`${Buffer.byteLength(part)}:`);
    hash.update(part);
  }
  return new Uint8Array(hash.digest());
}
