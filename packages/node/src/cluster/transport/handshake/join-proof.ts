/**
 * Proves possession of the join-token without revealing it. The proof is a MAC, keyed with the token, over the TLS exporter value (RFC
 * 9266) and the sender's ID. It can be neither replayed on another link nor reflected to its sender.
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import type { NodeId } from "@ferrite/raft";

/** Returns the proof in hex. */
export function joinProof(joinToken: string, binding: Buffer, sender: NodeId): string {
  const mac = createHmac("sha256", joinToken).update("ferrite join token:");
  return mac.update(binding).update(sender).digest("hex");
}

/** Verifies a proof. Always false if this node has no join-token. */
export function isJoinProof(
  shown: string | null,
  joinToken: string,
  binding: Buffer,
  sender: NodeId,
): boolean {
  if (joinToken === "" || shown === null) return false;
  const expected = Buffer.from(joinProof(joinToken, binding, sender));
  const given = Buffer.from(shown);
  return given.length === expected.length && timingSafeEqual(given, expected);
}
