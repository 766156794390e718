/**
 * How a node shows that it has the join-token without saying it: a MAC under the token over what only the two ends of this
 * TLS connection know (RFC 9266), and over who shows it. Nobody can show it again on another link, nor send back what it was
 * shown itself.
 */
import { createHmac, timingSafeEqual } from "node:crypto";
import type { NodeId } from "@ferrite/raft";

/** In hex. */
export function joinProof(joinToken: string, binding: Buffer, sender: NodeId): string {
  const mac = createHmac("sha256", joinToken).update("ferrite join token:");
  return mac.update(binding).update(sender).digest("hex");
}

/** Did the sender have the token? Without one here nobody has. */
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
