import { X509Certificate } from "node:crypto";
import { describe, expect, it } from "vitest";
import { isSelfIssued } from "../../../src/platform/tls/certificate-contents.ts";
import { comparableName } from "../../../src/platform/tls/distinguished-name.ts";
import { ecKeys, makeCertificate } from "./certificate-maker.ts";
import { attribute, COMMON_NAME, der, printable, sequence, set, utf8 } from "./der-maker.ts";

const ORGANIZATION = "2.5.4.10";
const DOMAIN = "0.9.2342.19200300.100.1.25";
const teletex = (text: string): Buffer => der(0x14, Buffer.from(text, "latin1"));
const numeric = (text: string): Buffer => der(0x12, Buffer.from(text, "latin1"));
const ia5 = (text: string): Buffer => der(0x16, Buffer.from(text, "latin1"));
const bmp = (text: string): Buffer => der(0x1e, Buffer.from(text, "utf16le").swap16());
const universal = (text: string): Buffer =>
  der(0x1c, ...[...Buffer.from(text, "latin1")].map((byte) => Buffer.from([0, 0, 0, byte])));
const common = (value: Buffer): Buffer => sequence(set(attribute(COMMON_NAME, value)));
const parts = (...values: readonly (readonly [string, Buffer])[]): Buffer =>
  sequence(...values.map(([type, value]) => set(attribute(type, value))));

/** Names in the same group are equal. Names in different groups are not. */
const NAMES: readonly (readonly Buffer[])[] = [
  [
    common(utf8("Example Root")),
    common(printable("Example Root")),
    common(ia5("EXAMPLE ROOT")),
    common(printable("example root")),
    common(teletex("Example\tRoot")),
    common(bmp("Example  Root")),
    common(universal(" Example Root ")),
    common(utf8("\n Example \r\n Root  ")),
  ],
  [common(utf8("ExampleRoot"))],
  [common(utf8("Example Root 2"))],
  // Only ASCII letters are case-folded.
  [common(utf8("Ürö")), common(teletex("Ürö")), common(bmp("ÜRö"))],
  [common(utf8("ürö"))],
  // A non-breaking space is not collapsed like other whitespace.
  [common(utf8("Ürö\u00a0"))],
  // A NumericString is not normalized.
  [common(numeric("12 34"))],
  [common(numeric("12  34"))],
  [common(utf8("12 34")), common(printable("12  34"))],
  [common(utf8(""))],
  [parts([ORGANIZATION, utf8("Example Root")])],
  [
    parts([ORGANIZATION, utf8("A")], [COMMON_NAME, utf8("B")]),
    parts([ORGANIZATION, printable("a")], [COMMON_NAME, ia5("b")]),
  ],
  [parts([COMMON_NAME, utf8("B")], [ORGANIZATION, utf8("A")])],
  // One RDN with two values differs from two RDNs.
  [
    sequence(set(attribute(COMMON_NAME, utf8("B")), attribute(ORGANIZATION, utf8("A")))),
    sequence(set(attribute(COMMON_NAME, printable("b")), attribute(ORGANIZATION, ia5("a")))),
  ],
  [parts([DOMAIN, ia5("example")], [DOMAIN, ia5("org")])],
  // This value contains the separator of the normalized form, so careless normalization would make it equal to the next name.
  [common(utf8('A",550403="B'))],
  [parts([COMMON_NAME, utf8("A")], [COMMON_NAME, utf8("B")])],
];

describe("Two distinguished names", () => {
  const keys = ecKeys();
  const all = NAMES.flatMap((group, index) => group.map((name) => ({ name, index })));
  const named = all.map(({ name, index }) => {
    const made = makeCertificate({ subject: name, keys });
    return { name, index, made, certificate: new X509Certificate(made.der) };
  });

  it("are equal if and only if the test table lists them in the same group", () => {
    for (const one of all) {
      for (const other of all) {
        const isSame = comparableName(one.name) === comparableName(other.name);
        expect([isSame, one.name.toString("latin1"), other.name.toString("latin1")]).toEqual([
          one.index === other.index,
          one.name.toString("latin1"),
          other.name.toString("latin1"),
        ]);
      }
    }
  });

  it("are compared the same way by OpenSSL", () => {
    for (const issuer of named) {
      for (const { certificate, index } of named) {
        expect([index, certificate.checkIssued(issuer.certificate), issuer.index]).toEqual([
          index,
          index === issuer.index,
          issuer.index,
        ]);
      }
    }
  });

  it("make a certificate self-issued if they are its subject and issuer and are equal after normalization", () => {
    const issuer = makeCertificate({ subject: common(printable("EXAMPLE  root")), keys });
    const renewed = makeCertificate({ subject: common(utf8("Example Root")), issuer });
    const other = makeCertificate({ subject: common(utf8("Example Root 2")), issuer });
    expect(isSelfIssued({ raw: renewed.der })).toBe(true);
    expect(isSelfIssued({ raw: other.der })).toBe(false);
  });
});
