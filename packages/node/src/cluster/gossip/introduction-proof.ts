/**
 * Verifies that a member's gossip key has signed the member's ID. Otherwise a member could claim another's key, and
 * that member's messages would be attributed to it.
 */
import { createPublicKey, verify } from "node:crypto";
import type { NodeId } from "@ferrite/raft";
import type { IntroducedMember } from "../../engine/membership/membership-ports.ts";

/** The prefix separates this signature from all that libp2p makes with the same key. */
export function provenText(id: NodeId): Buffer {
  return Buffer.from(`ferrite gossip key of ${id}`);
}

/** Caches verified proofs, because the whole member list is resent whenever one member changes. */
export class IntroductionProofs {
  #proven: ReadonlySet<string> = new Set();

  /** A member with an invalid proof stays in the list without a key. */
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
