/**
 * Checks that Ferrite and `openssl verify -crl_check` reach the same verdict on revocation lists in the forms that other tools
 * write.
 */
import { X509Certificate } from "node:crypto";
import { describe, expect, it } from "vitest";
import { CertificateError } from "../../../src/platform/tls/errors.ts";
import {
  DAY_MS,
  extension,
  makeAuthority,
  makeList,
  makeNode,
  reasonCode,
} from "./certificate-maker.ts";
import { CredentialWorld } from "./credential-world.ts";
import {
  attribute,
  COMMON_NAME,
  der,
  integer,
  nameOf,
  printable,
  sequence,
  set,
  utf8,
} from "./der-maker.ts";
import {
  hasOpenssl,
  opensslListNumber,
  opensslVerdict,
  type ListVerdict,
} from "./openssl-verdict.ts";

const ORGANIZATION = "2.5.4.10";
const root = makeAuthority("", { subject: nameWith(utf8, "Example Org", "Example Root") });
const leaf = makeNode("leaf", root);

function nameWith(text: typeof utf8, organization: string, common: string): Buffer {
  return sequence(
    set(attribute(ORGANIZATION, text(organization))),
    set(attribute(COMMON_NAME, text(common))),
  );
}

function withEntry(extensions: Buffer): string {
  return makeList(root, { revoked: [{ serial: leaf.serial, extensions }] });
}

/**
 * Returns the verdict on `leaf` of a node that has only this revocation list and that refuses certificates without a usable list
 * (tls-crl-stale refuse).
 */
async function verdict(list: string | Buffer): Promise<ListVerdict> {
  const world = new CredentialWorld(root);
  const files = { ...world.files, crlFile: world.write("ca.crl", list) };
  try {
    const credentials = await world.open("clients", { files, staleLists: "refuse" });
    const chain = [new X509Certificate(leaf.der)];
    const refusal = credentials.current().verify(chain, "client", Date.now());
    if (refusal === null) return "good";
    return refusal.reason === "revoked" ? "revoked" : "refused";
  } catch (error) {
    if (error instanceof CertificateError) return "refused";
    throw error;
  }
}

const CASES: readonly (readonly [string, ListVerdict, string])[] = [
  ["with the CA's exact name", "revoked", makeList(root, { revoked: [leaf.serial] })],
  ["that does not name the certificate", "good", makeList(root, { revoked: [1n] })],
  [
    "with the issuer name in another string type, as Go writes it,",
    "revoked",
    makeList(root, {
      revoked: [leaf.serial],
      issuerName: nameWith(printable, "Example Org", "Example Root"),
    }),
  ],
  [
    "with different case and spacing in the issuer name",
    "revoked",
    makeList(root, {
      revoked: [leaf.serial],
      issuerName: nameWith(printable, "EXAMPLE org ", "example   root"),
    }),
  ],
  [
    "of a CA with nearly the same name",
    "refused",
    makeList(root, {
      revoked: [leaf.serial],
      issuerName: nameWith(printable, "Example Org", "ExampleRoot"),
    }),
  ],
  ["with a revocation reason", "revoked", withEntry(reasonCode(1))],
  ["with the reason removeFromCRL", "good", withEntry(reasonCode(8))],
  [
    "with an unknown critical extension in an entry",
    "refused",
    withEntry(extension("1.2.3.4", sequence(), true)),
  ],
  ["with two reasons", "revoked", withEntry(Buffer.concat([reasonCode(1), reasonCode(8)]))],
];

/** A delta CRL whose delta indicator is not marked critical. OpenSSL releases differ in whether they treat it as a full list. */
const UNMARKED_CHANGES = makeList(root, {
  number: 2,
  extensions: [extension("2.5.29.27", integer(1))],
});

/**
 * Indirect CRLs, which list certificates of other CAs. OpenSSL accepts them and ignores those entries, whereas Ferrite refuses
 * them.
 */
const INDIRECT: readonly (readonly [string, string])[] = [true, false].map((isCritical) => {
  const issuer = sequence(der(0xa4, nameOf("Other")));
  return [`${isCritical}`, withEntry(extension("2.5.29.29", issuer, isCritical))];
});

const NUMBERS: readonly bigint[] = [
  0n,
  2n ** 31n - 1n,
  2n ** 31n,
  2n ** 32n,
  2n ** 64n + 1n,
  2n ** 159n - 1n,
  2n ** 160n - 1n,
];

describe("A revocation list from another tool (S35)", () => {
  it.each(CASES)("%s gives the verdict '%s' in Ferrite", async (_name, expected, list) => {
    expect(await verdict(list)).toBe(expected);
  });

  it.skipIf(!hasOpenssl).each(CASES)(
    "%s gives the verdict '%s' in OpenSSL too",
    (_name, expected, list) => {
      expect(opensslVerdict(root, leaf, list)).toBe(expected);
    },
  );

  it("is refused if it is a delta CRL, even if its delta indicator is not marked critical", async () => {
    expect(await verdict(UNMARKED_CHANGES)).toBe("refused");
  });

  it.each(INDIRECT)("is refused if it is an indirect list (critical: %s)", async (_name, list) => {
    expect(await verdict(list)).toBe("refused");
  });

  it.each(NUMBERS)(
    "is reported on expiry with its CRL number, which may have up to twenty bytes: %s",
    async (number) => {
      const list = makeList(root, { number, nextUpdateMs: Date.now() - 1000 });
      const world = new CredentialWorld(root);
      await world.open("peers", {
        files: { ...world.files, crlFile: world.write("ca.crl", list) },
      });
      const reported = world.eventsOf("expired").map(({ ending }) => ending.name);
      expect(reported).toEqual([`revocation list number ${number}`]);
      if (hasOpenssl) expect(opensslListNumber(list)).toBe(number);
    },
  );

  it("supersedes a list of the same date if its CRL number is higher, even for numbers beyond 64 bits", async () => {
    const thisUpdateMs = Date.now() - DAY_MS;
    const [before, after] = [2n ** 64n, 2n ** 64n + 1n];
    const lists = [
      makeList(root, { thisUpdateMs, number: before }),
      makeList(root, { thisUpdateMs, number: after, revoked: [leaf.serial] }),
    ];
    expect(await verdict(lists.join(""))).toBe("revoked");
    expect(await verdict(lists.toReversed().join(""))).toBe("revoked");
  });
});
