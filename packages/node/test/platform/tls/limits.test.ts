import { X509Certificate } from "node:crypto";
import { symlinkSync, truncateSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { ChainCache } from "../../../src/platform/tls/chain-cache.ts";
import { comparableName } from "../../../src/platform/tls/distinguished-name.ts";
import { TrustAnchors, verifyChain } from "../../../src/platform/tls/chain.ts";
import {
  AUTHORITY_FILE_BYTES_MAX,
  CERTIFICATES_MAX,
  CHAIN_STEPS_MAX,
  PRESENTED_MAX,
  REMEMBERED_MAX,
  REVOCATION_FILE_BYTES_MAX,
} from "../../../src/platform/tls/limits.ts";
import { proveByHandshake } from "../../../src/platform/tls/loopback-proof.ts";
import { readCertificates } from "../../../src/platform/tls/certificate-file.ts";
import { readFiles } from "../../../src/platform/tls/read-files.ts";
import { RevocationLists } from "../../../src/platform/tls/revocation-lists.ts";
import { LINKS_MAX, watchPoints } from "../../../src/platform/files/watch-points.ts";
import { makeAuthority, makeNode, type Made } from "./certificate-maker.ts";
import { CredentialWorld } from "./credential-world.ts";
import { nameOf } from "./der-maker.ts";

const root = makeAuthority("Root");
const x509 = ({ der }: Made): X509Certificate => new X509Certificate(der);

function verify(chain: readonly Made[]): string | null {
  const cache = new ChainCache();
  const lists = new RevocationLists([], "accept", cache);
  const anchors = new TrustAnchors([x509(root)], lists, cache);
  return verifyChain(anchors, chain.map(x509), "client", Date.now())?.reason ?? null;
}

describe("The limits on TLS files", () => {
  it("include separate maximum sizes for CA files and revocation lists", async () => {
    const world = new CredentialWorld();
    const crlFile = world.write("list.crl", "x");
    const source = world.source("peers", { files: { ...world.files, crlFile } });
    const { revocations } = await readFiles(source);
    expect(revocations).toMatchObject({ isReadableByOthers: false });

    truncateSync(world.path("ca.crt"), AUTHORITY_FILE_BYTES_MAX + 1);
    truncateSync(crlFile, REVOCATION_FILE_BYTES_MAX + 1);
    const tooLarge = (path: string, bytesMax: number): string =>
      `${path} cannot be read: it has more than ${bytesMax} bytes`;
    await expect(readFiles(source)).rejects.toThrow(
      tooLarge(world.path("ca.crt"), AUTHORITY_FILE_BYTES_MAX),
    );
    await expect(readFiles(source)).rejects.toThrow(tooLarge(crlFile, REVOCATION_FILE_BYTES_MAX));
  });

  it("cap the number of certificates in a file", () => {
    const file = (count: number) => ({
      setting: "tls-ca-cert-file",
      path: "/ca.crt",
      bytes: Buffer.from("-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----\n".repeat(count)),
      isReadableByOthers: false,
    });
    expect(() => readCertificates(file(CERTIFICATES_MAX + 1), "authority")).toThrow(
      /more than 10000/,
    );
    expect(() => readCertificates(file(CERTIFICATES_MAX), "authority")).toThrow(
      /Certificate 1 .* is corrupt/,
    );
  });

  it("cap the number of symlinks that are followed", () => {
    const world = new CredentialWorld();
    for (let count = 1; count <= LINKS_MAX + 1; count++) {
      const target = count === 1 ? "node.crt" : `link-${count - 1}`;
      symlinkSync(target, world.path(`link-${count}`));
    }
    const namesFor = (link: number): number => {
      const [names] = watchPoints([world.path(`link-${link}`)]).values();
      return names === "all" ? -1 : (names?.size ?? 0);
    };
    expect(namesFor(LINKS_MAX)).toBe(LINKS_MAX + 1);
    // The chain is one symlink longer than LINKS_MAX. The last symlink is not followed, so the number of watched names does not
    // grow.
    expect(namesFor(LINKS_MAX + 1)).toBe(LINKS_MAX + 1);
  });
});

describe("The limits on presented chains", () => {
  it("cause certificates after the first PRESENTED_MAX to be ignored", () => {
    const middle = makeAuthority("Middle", { issuer: root });
    const leaf = makeNode("leaf", middle);
    const noise = Array.from({ length: PRESENTED_MAX }, () => leaf);
    expect(verify([leaf, ...noise.slice(2), middle])).toBeNull();
    expect(verify([leaf, ...noise, middle])).toBe("untrusted");
  });

  it("bound the search for a certification path among many CAs of the same name", () => {
    const keys = root.keys;
    const crowd = Array.from({ length: PRESENTED_MAX - 2 }, () =>
      makeAuthority("Crowd", { issuer: makeAuthority("Crowd", { keys }), keys }),
    );
    const leaf = makeNode("leaf", crowd[0] ?? root);
    // Measures this thread's CPU time, because the machine may be busy.
    const before = process.threadCpuUsage();
    expect(verify([leaf, ...crowd])).toBe("untrusted");
    // Trying every path through thirty certificates would never finish.
    const { user, system } = process.threadCpuUsage(before);
    expect((user + system) / 1000).toBeLessThan(2000);
    expect(CHAIN_STEPS_MAX).toBeLessThan(1000);
  });

  it("include a cache size, beyond which the oldest cached intermediate is evicted", () => {
    const cache = new ChainCache();
    const certificate = (fingerprint256: string, { der }: Made): X509Certificate =>
      ({ fingerprint256, raw: der }) as X509Certificate;
    const others = makeAuthority("Other");
    cache.rememberIntermediate(certificate("first", root));
    cache.rememberIntermediate(certificate("second", makeAuthority("Second")));
    for (let index = 1; index < REMEMBERED_MAX; index++) {
      cache.rememberIntermediate(certificate(`${index}`, others));
    }
    expect(cache.intermediatesNamed(comparableName(nameOf("Root")))).toEqual([]);
    expect(cache.intermediatesNamed(comparableName(nameOf("second")))).toHaveLength(1);
  });
});

describe("The trial handshake that validates a certificate before it is used (S33)", () => {
  const node = makeNode("n1", root);
  const contextOptions = { cert: node.pem, key: node.keyPem, ca: root.pem };

  it("succeeds if the expected certificate is presented", async () => {
    const proof = { contextOptions, certificate: x509(node) };
    expect(await proveByHandshake({ ...proof, isMutual: true })).toBeNull();
    expect(await proveByHandshake({ ...proof, isMutual: false })).toBeNull();
  });

  it("fails if a different or untrusted certificate is presented, or if the key does not match", async () => {
    const certificate = x509(makeNode("n1", root));
    expect(await proveByHandshake({ contextOptions, certificate, isMutual: false })).toBe(
      "another certificate than the one in the file was presented",
    );
    const ca = makeAuthority("Other").pem;
    const untrusted = { contextOptions: { ...contextOptions, ca }, certificate: x509(node) };
    expect(await proveByHandshake({ ...untrusted, isMutual: true })).toMatch(/certificate/);
    const broken = { ...contextOptions, key: makeNode("n1", root).keyPem };
    const mismatch = { contextOptions: broken, certificate: x509(node), isMutual: false };
    expect(await proveByHandshake(mismatch)).toMatch(/key values mismatch/);
  });
});
