/**
 * What a member says of its key counts only when the key has signed its id. Without that a member could take another's key for
 * its own, and whatever the other one says would be taken for its words.
 */
import { createPublicKey, verify } from "node:crypto";
import type { NodeId } from "@ferrite/raft";
import type { IntroducedMember } from "../../engine/membership/membership-ports.ts";

/** The beginning keeps it apart from all that libp2p signs with the same key. */
export function provenText(id: NodeId): Buffer {
  return Buffer.from(`ferrite gossip key of ${id}`);
}

/** Remembers what was proven: members are told of again whenever one of them changes. */
export class IntroductionProofs {
  #proven: ReadonlySet<string> = new Set();

  /** Those without a proof stay members, and have no key. */
  check(members: readonly IntroducedMember[]): readonly IntroducedMember[] {
    const proven = new Set<string>();
    const checked = members.map((member): IntroducedMember => {
      const { id, introduction } = member;
      if (introduction === null) return member;
      const claim = `${id} ${introduction.key} ${introduction.proof}`;
      if (!this.#proven.has(claim) && !isProof(id, introduction)) {
        return { ...member, introduction: null };
      }
      proven.add(claim);
      return member;
    });
    this.#proven = proven;
    return checked;
  }
}

function isProof(id: NodeId, { key, proof }: { readonly key: string; readonly proof: string }) {
  const x = Buffer.from(key, "hex").toString("base64url");
  const publicKey = createPublicKey({ key: { kty: "OKP", crv: "Ed25519", x }, format: "jwk" });
  return verify(null, provenText(id), publicKey, Buffer.from(proof, "hex"));
}
