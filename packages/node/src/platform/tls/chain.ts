/**
 * Verifies a certificate chain (RFC 5280, 6): signatures, constraints, dates, key usages and revocation. OpenSSL does
 * most of this in a full handshake, but cannot verify an open or resumed connection or give a precise error.
 * A chain ends at a CA of the bundle whose issuer is not in the bundle, or that is self-signed. So it may end at an
 * intermediate CA, which is all that some deployments get (cert-manager's `ca.crt`). A CA whose issuer is in the bundle
 * never ends a chain, so that the issuer's revocation list applies to it.
 */
import type { X509Certificate } from "node:crypto";
import {
  CLIENT_AUTH,
  comparableNamesOf,
  isSelfIssued,
  SERVER_AUTH,
  type CertificateContents,
} from "./certificate-contents.ts";
import type { ChainCache } from "./chain-cache.ts";
import { CHAIN_LENGTH_MAX, CHAIN_STEPS_MAX, PRESENTED_MAX } from "./limits.ts";
import type { CertificateRefusal } from "./live-credentials.ts";
import { subjectOf } from "./name-text.ts";
import { forbiddenName } from "./name-constraints.ts";
import type { RevocationLists } from "./revocation-lists.ts";

export type ChainUsage = "client" | "server" | "both";

const REQUIRED_USAGES: Readonly<Record<ChainUsage, readonly string[]>> = {
  client: [CLIENT_AUTH],
  server: [SERVER_AUTH],
  both: [SERVER_AUTH, CLIENT_AUTH],
};

const USAGE_TEXT: Readonly<Record<ChainUsage, string>> = {
  client: "clientAuth",
  server: "serverAuth",
  both: "serverAuth and clientAuth",
};

/** The CAs and revocation lists from one load of the certificate files. */
export class TrustAnchors {
  readonly authorities: readonly X509Certificate[];
  readonly lists: RevocationLists;
  readonly memory: ChainCache;
  readonly #fingerprints: ReadonlySet<string>;
  readonly #byName: ReadonlyMap<string, readonly X509Certificate[]>;

  constructor(authorities: readonly X509Certificate[], lists: RevocationLists, memory: ChainCache) {
    this.authorities = authorities;
    this.lists = lists;
    this.memory = memory;
    this.#fingerprints = new Set(authorities.map((each) => each.fingerprint256));
    this.#byName = Map.groupBy(authorities, (each) => comparableNamesOf(each).subjectName);
  }

  /** Whether a chain may end here: the certificate is in the bundle, and is self-signed or has no issuer there. */
  isEnd(certificate: X509Certificate): boolean {
    if (!this.#fingerprints.has(certificate.fingerprint256)) return false;
    const hasSigned = (issuer: X509Certificate): boolean =>
      certificate.checkIssued(issuer) && this.memory.hasSigned(issuer, certificate);
    if (hasSigned(certificate)) return true;
    return !this.authoritiesNamed(comparableNamesOf(certificate).issuerName).some(hasSigned);
  }

  /** Candidate issuers, selected by name because a bundle can hold thousands. */
  namedAsIssuerOf(certificate: X509Certificate): readonly X509Certificate[] {
    const name = this.memory.contents(certificate)?.issuerName;
    if (name === undefined) return [];
    return [...this.authoritiesNamed(name), ...this.memory.intermediatesNamed(name)];
  }

  /** `name` must be in canonical form. */
  authoritiesNamed(name: string): readonly X509Certificate[] {
    return this.#byName.get(name) ?? [];
  }
}

/** Returns null if the chain is valid. The leaf must be first, and the rest may be in any order. */
export function verifyChain(
  anchors: TrustAnchors,
  chain: readonly X509Certificate[],
  usage: ChainUsage,
  nowMs: number,
): CertificateRefusal | null {
  const [leaf] = chain;
  if (leaf === undefined) return { reason: "missing", text: "no certificate was presented" };
  const contents = anchors.memory.contents(leaf);
  if (contents === null) return malformed(leaf);
  const own = checkDates(leaf, nowMs) ?? checkUsage(contents, leaf, usage);
  if (own !== null) return own;
  const { memory } = anchors;
  const presented = chain.slice(1, PRESENTED_MAX);
  const failures: CertificateRefusal[] = [];
  let steps = 0;
  /** Searches depth-first for a path to a trust anchor. The first failure found is the one reported. */
  const search = (path: readonly X509Certificate[]): readonly X509Certificate[] | null => {
    const current = path[path.length - 1];
    if (anchors.isEnd(current)) return path;
    if (path.length >= CHAIN_LENGTH_MAX) return null;
    const seen = new Set(path.map((each) => each.fingerprint256));
    for (const candidate of [...anchors.namedAsIssuerOf(current), ...presented]) {
      if (!current.checkIssued(candidate) || seen.has(candidate.fingerprint256)) continue;
      seen.add(candidate.fingerprint256);
      if (++steps > CHAIN_STEPS_MAX) return null;
      if (!memory.hasSigned(candidate, current)) continue;
      const failure =
        obstacle(candidate, authoritiesBelow(path), { memory, usage, nowMs }) ??
        forbidden(memory, candidate, path);
      if (failure !== null) failures.push(failure);
      const found = failure === null ? search([...path, candidate]) : null;
      if (found !== null) return found;
    }
    return null;
  };
  const path = search([leaf]);
  if (path === null) {
    const text = `${shown(leaf)} does not chain to a trusted CA`;
    return failures[0] ?? { reason: "untrusted", text };
  }
  for (const each of path.slice(1, -1)) anchors.memory.rememberIntermediate(each);
  return anchors.lists.checkPath(path, nowMs);
}

function checkDates(certificate: X509Certificate, nowMs: number): CertificateRefusal | null {
  if (certificate.validToDate.getTime() <= nowMs) {
    const text = `${shown(certificate)} expired on ${certificate.validToDate.toISOString()}`;
    return { reason: "expired", text };
  }
  if (certificate.validFromDate.getTime() > nowMs) {
    const text = `${shown(certificate)} is not valid before ${certificate.validFromDate.toISOString()}`;
    return { reason: "notYetValid", text };
  }
  return null;
}

/**
 * As in OpenSSL, a missing extension allows every use. Peers ("both") must have it, or any certificate from the CA
 * could connect to the peer port.
 */
function checkUsage(
  contents: CertificateContents,
  certificate: X509Certificate,
  usage: ChainUsage,
): CertificateRefusal | null {
  const { extendedUsages } = contents;
  if (extendedUsages === null && usage !== "both") return null;
  if (REQUIRED_USAGES[usage].every((each) => extendedUsages?.includes(each))) return null;
  const text = `${shown(certificate)} is for another use: its extended key usage must allow ${USAGE_TEXT[usage]}`;
  return { reason: "wrongUse", text };
}

type Context = { readonly memory: ChainCache; readonly usage: ChainUsage; readonly nowMs: number };

/** Why the certificate cannot act as an issuer with `below` CAs under it, or null. */
function obstacle(
  issuer: X509Certificate,
  below: number,
  { memory, usage, nowMs }: Context,
): CertificateRefusal | null {
  const contents = memory.contents(issuer);
  if (contents === null) return malformed(issuer);
  if (!contents.isAuthority || contents.mayIssueCertificates === false) {
    return { reason: "untrusted", text: `${shown(issuer)} is not a CA` };
  }
  if (contents.pathLength !== null && contents.pathLength < below) {
    const text = `${shown(issuer)} may have ${contents.pathLength} CAs below it, not ${below}`;
    return { reason: "untrusted", text };
  }
  const { extendedUsages } = contents;
  if (
    extendedUsages !== null &&
    !REQUIRED_USAGES[usage].every((each) => extendedUsages.includes(each))
  ) {
    const text = `the CA ${shown(issuer)} is not for ${USAGE_TEXT[usage]}`;
    return { reason: "wrongUse", text };
  }
  return checkDates(issuer, nowMs);
}

/** Checks name constraints. Self-issued certificates are exempt, except for the leaf (RFC 5280, 6.1.3 b). */
function forbidden(
  memory: ChainCache,
  issuer: X509Certificate,
  below: readonly X509Certificate[],
): CertificateRefusal | null {
  const constraints = memory.contents(issuer)?.nameConstraints ?? null;
  if (constraints === null) return null;
  for (const [index, certificate] of below.entries()) {
    const contents = memory.contents(certificate);
    if (contents === null) return malformed(certificate);
    if (index > 0 && contents.issuerName === contents.subjectName) continue;
    let name: string | null;
    try {
      name = forbiddenName(constraints, contents, index === 0);
    } catch {
      return malformed(certificate);
    }
    if (name === null) continue;
    const text = `${shown(issuer)} may not sign for ${name} in ${shown(certificate)} (name constraints)`;
    return { reason: "untrusted", text };
  }
  return null;
}

/** Self-issued certificates, as used for key rollover, do not count (RFC 5280, 6.1.4 l). */
function authoritiesBelow(path: readonly X509Certificate[]): number {
  return path.slice(1).filter((each) => !isSelfIssued(each)).length;
}

function malformed(certificate: X509Certificate): CertificateRefusal {
  const text = `the certificate with the fingerprint ${certificate.fingerprint256} is malformed`;
  return { reason: "malformed", text };
}

/** The quoted subject, for messages only. OpenSSL escapes unprintable characters. */
export function shown(certificate: X509Certificate): string {
  return `"${subjectText(certificate)}"`;
}

/** The subject on one line, for display. Never compare or parse it. */
export function subjectText(certificate: X509Certificate): string {
  const text = subjectOf(certificate).replaceAll("\n", ", ");
  return text === "" ? `serial number ${certificate.serialNumber}` : text;
}
