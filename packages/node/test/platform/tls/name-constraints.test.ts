/** Checks that Ferrite enforces X.509 name constraints with the same results as `openssl verify`. */
import { spawnSync } from "node:child_process";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { X509Certificate } from "node:crypto";
import { describe, expect, it } from "vitest";
import { ChainCache } from "../../../src/platform/tls/chain-cache.ts";
import { TrustAnchors, verifyChain } from "../../../src/platform/tls/chain.ts";
import { RevocationLists } from "../../../src/platform/tls/revocation-lists.ts";
import { temporaryDirectory } from "../../security/audit/audit-trail-world.ts";
import { CLIENT_AUTH, extension, makeAuthority, makeCertificate } from "./certificate-maker.ts";
import { attribute, COMMON_NAME, der, nameOf, sequence, set, utf8 } from "./der-maker.ts";

const text = (tag: number, value: string): Buffer => der(tag, Buffer.from(value, "latin1"));
const email = (value: string): Buffer => text(0x81, value);
const dns = (value: string): Buffer => text(0x82, value);
const uri = (value: string): Buffer => text(0x86, value);
const ip = (...bytes: readonly number[]): Buffer => der(0x87, Buffer.from(bytes));
const directory = (name: Buffer): Buffer => der(0xa4, name);
const registered = der(0x88, Buffer.from([0x2a, 0x03]));

const ORGANIZATION = "2.5.4.10";
const EMAIL_ADDRESS = "1.2.840.113549.1.9.1";
const inside = (organization: string, ...more: readonly Buffer[]): Buffer =>
  sequence(set(attribute(ORGANIZATION, utf8(organization))), ...more);
const person = set(attribute(COMMON_NAME, utf8("alice")));

function constraints(permitted: readonly Buffer[], excluded: readonly Buffer[] = []): Buffer {
  const list = (tag: number, names: readonly Buffer[]): readonly Buffer[] =>
    names.length === 0 ? [] : [der(tag, ...names.map((name) => sequence(name)))];
  return sequence(...list(0xa0, permitted), ...list(0xa1, excluded));
}

interface Leaf {
  readonly subject?: Buffer;
  readonly names?: readonly Buffer[];
}

const names = (...all: readonly Buffer[]): Leaf => ({ names: all });
const subject = (name: Buffer): Leaf => ({ subject: name });

const CASES: readonly (readonly [string, Buffer, readonly Leaf[]])[] = [
  [
    "DNS names",
    constraints([dns("example.org")]),
    [
      names(dns("example.org")),
      names(dns("a.b.EXAMPLE.org")),
      names(dns("badexample.org")),
      names(dns("example.com")),
      names(dns("a.example.org"), dns("a.example.com")),
      names(email("x@example.com")),
      subject(nameOf("a.example.org")),
      subject(nameOf("a.example.com")),
      subject(nameOf("alice")),
    ],
  ],
  [
    "subdomains only",
    constraints([dns(".example.org")]),
    [names(dns("example.org")), names(dns("a.example.org")), names(dns("example.com"))],
  ],
  [
    "an excluded subtree",
    constraints([dns("example.org")], [dns("secret.example.org")]),
    [names(dns("a.example.org")), names(dns("a.secret.example.org"))],
  ],
  [
    "all DNS names excluded",
    constraints([], [dns("")]),
    [names(dns("a")), names(uri("http://a/"))],
  ],
  [
    "email addresses",
    constraints([email("alice@example.org"), email("example.com"), email(".example.net")]),
    [
      names(email("alice@EXAMPLE.org")),
      names(email("Alice@example.org")),
      names(email("bob@example.org")),
      names(email("bob@example.com")),
      names(email("bob@a.example.com")),
      names(email("bob@a.example.net")),
      names(email("bob@example.net")),
      subject(sequence(set(attribute(EMAIL_ADDRESS, text(0x16, "bob@example.com"))))),
      subject(sequence(set(attribute(EMAIL_ADDRESS, text(0x16, "bob@example.org"))))),
    ],
  ],
  [
    "URIs",
    constraints([uri("example.org"), uri(".example.com")]),
    [
      names(uri("spiffe://example.org/ferrite/n1")),
      names(uri("https://EXAMPLE.org:8443/x")),
      names(uri("spiffe://a.example.org/x")),
      names(uri("spiffe://a.example.com/x")),
      names(uri("spiffe://example.com/x")),
      names(uri("urn:example:org")),
    ],
  ],
  [
    "IP addresses",
    constraints([ip(10, 1, 0, 0, 255, 255, 0, 0)]),
    [
      names(ip(10, 1, 2, 3)),
      names(ip(10, 2, 2, 3)),
      names(ip(...Array.from({ length: 16 }, () => 1))),
    ],
  ],
  [
    "subjects",
    constraints([directory(inside("Example"))]),
    [
      subject(inside("EXAMPLE ", person)),
      subject(inside("Example")),
      subject(inside("Examples", person)),
      subject(nameOf("alice")),
      { subject: inside("Example", person), names: [directory(inside("Other"))] },
    ],
  ],
  ["an unsupported name type", constraints([registered]), [names(registered), names(dns("a"))]],
];

describe("A CA with name constraints", () => {
  it.each(CASES)("allows the same certificates as in OpenSSL: %s", (_what, value, leaves) => {
    const root = makeAuthority("Root");
    const middle = makeAuthority("Middle", {
      issuer: root,
      extensions: [extension("2.5.29.30", value, true)],
    });
    const made = leaves.map((leaf) =>
      makeCertificate({
        issuer: middle,
        usages: [CLIENT_AUTH],
        subject: leaf.subject ?? inside("Example", person),
        ...(leaf.names === undefined ? {} : { alternativeNames: sequence(...leaf.names) }),
      }),
    );
    const folder = temporaryDirectory();
    const file = (name: string, pem: string): string => {
      writeFileSync(join(folder, name), pem);
      return join(folder, name);
    };
    const files = made.map(({ pem }, at) => file(`${at}.pem`, pem));
    const authorities = ["-CAfile", file("root", root.pem), "-untrusted", file("mid", middle.pem)];
    const { stdout } = spawnSync("openssl", ["verify", ...authorities, ...files], {
      encoding: "utf8",
    });
    const theirs = files.map((each) => stdout.includes(`${each}: OK`));

    const memory = new ChainCache();
    const lists = new RevocationLists([], "accept", memory);
    const anchors = new TrustAnchors([new X509Certificate(root.pem)], lists, memory);
    const ours = made.map((leaf) => {
      const chain = [leaf, middle].map(({ pem }) => new X509Certificate(pem));
      return verifyChain(anchors, chain, "client", Date.now());
    });
    expect(ours.map((refusal) => refusal === null)).toEqual(theirs);
    expect(new Set(theirs)).toEqual(new Set([true, false]));
    for (const refusal of ours.filter((each) => each !== null)) {
      expect(refusal).toMatchObject({ reason: "untrusted" });
      expect(refusal.text).toMatch(/"CN=Middle" may not sign for .* \(name constraints\)/);
    }
  });
});
