/**
 * Decides whether a certificate belongs to a member: it must cover the member's name, or have a name that
 * `peer-allowed-san` allows.
 */
import type { X509Certificate } from "node:crypto";
import {
  canonicalName,
  isAnonymous,
  matchesSanPattern,
  type AlternativeName,
} from "./san-pattern.ts";
import { certificateNames } from "./certificate-names.ts";

/** Returns a sentence that continues "peer-tls-cert-file PATH ...", or null if the name is valid. */
export function peerNameProblem(
  certificate: X509Certificate,
  nodeName: string,
  allowedSan: readonly string[],
): string | null {
  const names = certificateNames(certificate);
  if ("malformed" in names) return `has a name that cannot be read: ${names.reason}.`;
  const alternativeNames = [
    ...names.dnsNames.map((value) => ({ kind: "dns" as const, value })),
    ...names.uris.map((value) => ({ kind: "uri" as const, value })),
  ];
  const identity = identityOf({
    certificate,
    name: nodeName,
    allowedSan,
    alternativeNames: () => alternativeNames,
  });
  if (identity.kind !== "none") return null;
  const covered = alternativeNames.map(({ value }) => value).join(", ");
  const also = covered === "" ? "it covers no name" : `it covers: ${covered}`;
  return `is not this node's, ${also}. ${identity.text} Make one: ferrite certs node ${nodeName}`;
}

/**
 * With `known`, the certificate names the member. With `bound`, its name `san` matches a pattern but does not identify
 * a node, so the caller must bind it to the member (cluster/transport/handshake/identity-bindings.ts). With `none`, it
 * is not the member's.
 */
export type MemberIdentity =
  | { readonly kind: "known" }
  | { readonly kind: "bound"; readonly san: string }
  | { readonly kind: "none"; readonly text: string };

/** `name` is the member that the certificate should belong to. */
export interface IdentityQuestion {
  readonly certificate: X509Certificate;
  readonly name: string;
  /** peer-allowed-san */
  readonly allowedSan: readonly string[];
  /** The alternative names, parsed from DER. Called only if there are patterns. */
  alternativeNames(): readonly AlternativeName[];
}

/**
 * Whether a subject alternative name is exactly `name`. The common name does not count. Nor do wildcards, because
 * `*.example.org` would let one node impersonate all. OpenSSL matches the encoded names; the text form must not be
 * parsed, because a name can contain its separators (CVE-2021-44532).
 */
export function certificateCovers(certificate: X509Certificate, name: string): boolean {
  if (name.includes("\0")) return false;
  const options = { subject: "never", wildcards: false, partialWildcards: false } as const;
  return certificate.checkHost(name, options) !== undefined;
}

/** The identity under which `certificate` may act as the member `name`, or why it may not. */
export function identityOf(question: IdentityQuestion): MemberIdentity {
  const { certificate, name, allowedSan } = question;
  if (certificateCovers(certificate, name)) return { kind: "known" };
  if (allowedSan.length === 0) {
    const text = `The certificate does not cover the name "${name}" (a DNS entry in its subject alternative names).`;
    return { kind: "none", text };
  }
  const names = question.alternativeNames();
  const matching = (patterns: readonly string[]): string[] => [
    ...new Set(
      names
        .filter((each) => patterns.some((pattern) => matchesSanPattern(pattern, each, name)))
        .map(canonicalName),
    ),
  ];
  if (matching(allowedSan.filter((pattern) => !isAnonymous(pattern))).length > 0) {
    return { kind: "known" };
  }
  const anonymous = matching(allowedSan.filter(isAnonymous));
  const [san] = anonymous;
  if (san === undefined) {
    const text = `The certificate covers neither the name "${name}" nor a name that peer-allowed-san allows.`;
    return { kind: "none", text };
  }
  if (anonymous.length > 1) {
    const text =
      `The certificate has ${anonymous.length} names that peer-allowed-san allows ` +
      `(${anonymous.join(", ")}): the node's name is ambiguous; make the patterns narrower.`;
    return { kind: "none", text };
  }
  return { kind: "bound", san };
}
