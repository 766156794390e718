import { generateKeyPairSync, sign, type KeyObject } from "node:crypto";
import { expect, it } from "vitest";
import { IntroductionProofs, provenText } from "../../../src/cluster/gossip/introduction-proof.ts";
import type { IntroducedMember } from "../../../src/engine/membership/membership-ports.ts";

const HONEST = { id: "0a1b2c3d-0000-4000-8000-00000000000b", name: "n1" };
const MISBEHAVING = { id: "0a1b2c3d-0000-4000-8000-00000000000c", name: "n2" };

function introduced(member: typeof HONEST, publicKey: KeyObject, proof: string): IntroducedMember {
  const key = Buffer.from(publicKey.export({ format: "jwk" }).x ?? "", "base64url").toString("hex");
  return { ...member, introduction: { key, proof, address: "127.0.0.1:7946" } };
}

it("a member's announcement of its gossip key is rejected if the key belongs to another member or the signature is invalid", () => {
  const { publicKey, privateKey } = generateKeyPairSync("ed25519");
  const proof = sign(null, provenText(HONEST.id), privateKey).toString("hex");
  const honest = introduced(HONEST, publicKey, proof);
  const liar = introduced(MISBEHAVING, publicKey, proof);
  const silent = { id: "0a1b2c3d-0000-4000-8000-00000000000d", name: "n3", introduction: null };
  const proofs = new IntroductionProofs();
  const expected = [honest, { ...liar, introduction: null }, silent];
  expect(proofs.check([honest, liar, silent])).toEqual(expected);
  // A second check, which uses the cache, gives the same result.
  expect(proofs.check([honest, liar, silent])).toEqual(expected);
  expect(proofs.check([introduced(HONEST, publicKey, "00".repeat(64))])).toEqual([
    { ...HONEST, introduction: null },
  ]);
});
