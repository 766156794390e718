import { X509Certificate } from "node:crypto";
import { describe, expect, it } from "vitest";
import { ChainCache } from "../../../src/platform/tls/chain-cache.ts";
import { TrustAnchors, verifyChain, type ChainUsage } from "../../../src/platform/tls/chain.ts";
import { CHAIN_LENGTH_MAX } from "../../../src/platform/tls/limits.ts";
import type { CertificateRefusal } from "../../../src/platform/tls/live-credentials.ts";
import { RevocationLists } from "../../../src/platform/tls/revocation-lists.ts";
import {
  CLIENT_AUTH,
  DAY_MS,
  dnsName,
  extension,
  makeAuthority,
  makeCertificate,
  makeNode,
  SERVER_AUTH,
  type Made,
} from "./certificate-maker.ts";
import { nameOf, sequence } from "./der-maker.ts";

const root = makeAuthority("Root");

function verify(
  chain: readonly Made[],
  authorities: readonly Made[] = [root],
  usage: ChainUsage = "client",
  cache: ChainCache = new ChainCache(),
): CertificateRefusal | null {
  const lists = new RevocationLists([], "accept", cache);
  const anchors = new TrustAnchors(authorities.map(x509), lists, cache);
  return verifyChain(anchors, chain.map(x509), usage, Date.now());
}

function x509({ der }: Made): X509Certificate {
  return new X509Certificate(der);
}

function client(issuer: Made, usages: readonly string[] | undefined = [CLIENT_AUTH]): Made {
  const subject = nameOf("client");
  return makeCertificate({ subject, issuer, ...(usages === undefined ? {} : { usages }) });
}

describe("Certificate chain verification", () => {
  it("accepts a chain that leads to a trusted CA, directly or through intermediates in any order", () => {
    const middle = makeAuthority("Middle", { issuer: root });
    const low = makeAuthority("Low", { issuer: middle });
    expect(verify([client(root)])).toBeNull();
    const leaf = client(low);
    expect(verify([leaf, low, middle])).toBeNull();
    expect(verify([leaf, middle, low])).toBeNull();
    expect(verify([leaf, middle, low, root])).toBeNull();
  });

  it("accepts a chain that ends at a trusted intermediate CA", () => {
    const middle = makeAuthority("Middle", { issuer: root });
    const leaf = client(middle);
    expect(verify([leaf], [middle])).toBeNull();
    expect(verify([leaf, middle, root], [middle])).toBeNull();
    expect(verify([client(root)], [middle])).toMatchObject({ reason: "untrusted" });
    expect(verify([client(makeAuthority("Middle", { issuer: root }))], [middle])).toMatchObject({
      reason: "untrusted",
    });
  });

  it("also checks the root if both the root and an intermediate are trusted", () => {
    const old = makeAuthority("Old", { untilMs: Date.now() - 1000 });
    const middle = makeAuthority("Middle", { issuer: root });
    expect(verify([client(middle)], [root, middle])).toBeNull();
    const below = makeAuthority("Middle", { issuer: old });
    expect(verify([client(below)], [old, below])).toMatchObject({ reason: "expired" });
  });

  it("completes a chain from cached intermediates if only the leaf is presented, as on a resumed session (S35)", () => {
    const cache = new ChainCache();
    const middle = makeAuthority("Middle", { issuer: root });
    const leaf = client(middle);
    expect(verify([leaf], [root], "client", cache)).toMatchObject({ reason: "untrusted" });
    expect(verify([leaf, middle], [root], "client", cache)).toBeNull();
    expect(verify([leaf], [root], "client", cache)).toBeNull();
  });

  it("reports a missing certificate if none was presented", () => {
    expect(verify([])).toMatchObject({ reason: "missing" });
  });

  it("refuses a chain that no trusted CA signed, even if its CA has the same name as a trusted CA", () => {
    const impostor = makeAuthority("Root");
    expect(verify([client(impostor)])).toMatchObject({ reason: "untrusted" });
    expect(verify([client(impostor), impostor])).toMatchObject({ reason: "untrusted" });
    expect(verify([client(root)], [])).toMatchObject({ reason: "untrusted" });
  });

  it("refuses a chain in which an issuer may not sign certificates", () => {
    const signer = client(root);
    expect(verify([client(signer), signer])).toMatchObject({ reason: "untrusted" });
    const marked = makeAuthority("No signing", { issuer: root, authority: { keyUsage: 0x02 } });
    expect(verify([client(marked), marked])).toMatchObject({ reason: "untrusted" });
  });

  it("enforces a CA's path length constraint", () => {
    const narrow = makeAuthority("Narrow", { authority: { pathLength: 0 } });
    const middle = makeAuthority("Middle", { issuer: narrow });
    expect(verify([client(narrow)], [narrow])).toBeNull();
    expect(verify([client(middle), middle], [narrow])).toMatchObject({
      reason: "untrusted",
      text: expect.stringContaining("may have 0 CAs below it") as string,
    });
  });

  it("does not count self-issued CAs towards the path length (RFC 5280, 6.1.4)", () => {
    const before = makeAuthority("Renewed", { authority: { pathLength: 0 } });
    const after = makeAuthority("Renewed", { issuer: before });
    expect(verify([client(after), after], [before])).toBeNull();
  });

  it("refuses a chain that is longer than CHAIN_LENGTH_MAX", () => {
    const chain: Made[] = [];
    for (let count = 0; count < CHAIN_LENGTH_MAX; count++) {
      chain.unshift(makeAuthority(`Level ${count}`, { issuer: chain[0] ?? root }));
    }
    const shorter = chain.slice(2);
    expect(verify([client(shorter[0] ?? root), ...shorter, ...chain.slice(0, 2)])).toBeNull();
    expect(verify([client(chain[0] ?? root), ...chain])).toMatchObject({ reason: "untrusted" });
  });

  it("refuses a chain in which any certificate is expired or not yet valid", () => {
    const past = Date.now() - 1000;
    const future = Date.now() + DAY_MS;
    expect(verify([makeNode("n", root, { untilMs: past })])).toMatchObject({ reason: "expired" });
    expect(verify([makeNode("n", root, { fromMs: future })])).toMatchObject({
      reason: "notYetValid",
    });
    const middle = makeAuthority("Middle", { issuer: root, untilMs: past });
    expect(verify([client(middle), middle])).toMatchObject({ reason: "expired" });
    const old = makeAuthority("Old", { untilMs: past });
    expect(verify([client(old)], [old])).toMatchObject({ reason: "expired" });
  });

  it("prefers a renewed CA certificate to an expired one with the same key", () => {
    const old = makeAuthority("Middle", { issuer: root, untilMs: Date.now() - 1000 });
    const renewed = makeAuthority("Middle", { issuer: root, keys: old.keys });
    expect(verify([client(old), old, renewed])).toBeNull();
    expect(verify([client(old), renewed, old])).toBeNull();
  });

  it("enforces extended key usage: a client certificate is not valid for a server or a peer (S31)", () => {
    const one = client(root);
    expect(verify([one], [root], "client")).toBeNull();
    expect(verify([one], [root], "server")).toMatchObject({ reason: "wrongUse" });
    expect(verify([one], [root], "both")).toMatchObject({ reason: "wrongUse" });
    expect(verify([client(root, [SERVER_AUTH])])).toMatchObject({ reason: "wrongUse" });
    expect(verify([makeNode("n", root)], [root], "both")).toBeNull();
  });

  it("accepts a certificate without extended key usage for clients and servers, as OpenSSL does, but not for peers (S31)", () => {
    const open = makeCertificate({ issuer: root });
    expect(verify([open], [root], "client")).toBeNull();
    expect(verify([open], [root], "server")).toBeNull();
    expect(verify([open], [root], "both")).toMatchObject({ reason: "wrongUse" });
  });

  it("does not accept anyExtendedKeyUsage in place of client authentication, which matches OpenSSL", () => {
    expect(verify([client(root, ["2.5.29.37.0"])])).toMatchObject({ reason: "wrongUse" });
  });

  it("enforces the extended key usage of the CAs in the chain", () => {
    const servers = makeAuthority("Servers only", { issuer: root, usages: [SERVER_AUTH] });
    const leaf = makeNode("n", servers);
    expect(verify([leaf, servers], [root], "server")).toBeNull();
    expect(verify([leaf, servers], [root], "client")).toMatchObject({ reason: "wrongUse" });
  });

  it("reports a certificate with a duplicate extension as malformed", () => {
    const twice = makeCertificate({
      issuer: root,
      dnsNames: ["a"],
      extensions: [extension("2.5.29.17", sequence(dnsName("b")))],
    });
    expect(verify([twice])).toMatchObject({ reason: "malformed" });
  });

  it("accepts a leaf with an empty subject, as in SPIFFE, unless the leaf is self-signed or expired (S30)", () => {
    const nameless = makeCertificate({ subject: sequence(), issuer: root, usages: [CLIENT_AUTH] });
    expect(verify([nameless])).toBeNull();
    const alone = makeCertificate({ subject: sequence(), usages: [CLIENT_AUTH] });
    expect(verify([alone])).toMatchObject({ reason: "untrusted" });
    const ended = makeCertificate({ subject: sequence(), issuer: root, untilMs: Date.now() - 1 });
    expect(verify([ended])).toMatchObject({ reason: "expired" });
  });

  it("refuses a chain, without throwing, if a CA's key cannot be parsed (S30)", () => {
    const middle = makeAuthority("Middle", { issuer: root });
    const curve = Buffer.from("06082a8648ce3d030107", "hex");
    const der = Buffer.from(middle.der);
    der[der.indexOf(curve) + curve.length - 1] = 0x7f;
    const broken = { ...middle, der };
    expect(() => x509(broken).publicKey).toThrow();
    expect(verify([client(middle), broken])).toMatchObject({ reason: "untrusted" });
    expect(verify([broken])).toMatchObject({ reason: "untrusted" });
  });

  it("refuses a chain whose issuers form a cycle", () => {
    const a = makeAuthority("A");
    const b = makeAuthority("B", { issuer: a });
    const aAgain = makeAuthority("A", { issuer: b, keys: a.keys });
    expect(verify([client(a), aAgain, b], [root])).toMatchObject({ reason: "untrusted" });
  });
});
