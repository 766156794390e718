/** Converts between libp2p's peer IDs and the hex public keys that the rest of Ferrite uses. */
import { publicKeyFromRaw } from "@libp2p/crypto/keys";
import type { PeerId } from "@libp2p/interface";
import { peerIdFromPublicKey } from "@libp2p/peer-id";

export function peerOf(key: string): PeerId {
  return peerIdFromPublicKey(publicKeyFromRaw(Buffer.from(key, "hex")));
}

/** Returns null for a key that is not Ed25519, which no member has. */
export function keyOf(peer: PeerId): string | null {
  return peer.type === "Ed25519" ? Buffer.from(peer.publicKey.raw).toString("hex") : null;
}
