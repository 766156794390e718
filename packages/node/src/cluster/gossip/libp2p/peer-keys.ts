/** libp2p names a node by its public key in a text of its own; everybody else of us by the key in hex. */
import { publicKeyFromRaw } from "@libp2p/crypto/keys";
import type { PeerId } from "@libp2p/interface";
import { peerIdFromPublicKey } from "@libp2p/peer-id";

export function peerOf(key: string): PeerId {
  return peerIdFromPublicKey(publicKeyFromRaw(Buffer.from(key, "hex")));
}

/** Null when it is a key of another kind: no member has one. */
export function keyOf(peer: PeerId): string | null {
  return peer.type === "Ed25519" ? Buffer.from(peer.publicKey.raw).toString("hex") : null;
}
