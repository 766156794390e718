/**
 * Parses one certificate revocation list (RFC 5280, 5). The structure is walked by hand, because the ASN.1 library
 * fails on more than 10,000 elements. The library still parses times and algorithms.
 *
 *   CertificateList { tbsCertList { version?, signature, issuer, thisUpdate, nextUpdate?,
 *                                   revokedCertificates { { serial, date, extensions? } ... }?,
 *                                   [0] crlExtensions? },
 *                     signatureAlgorithm, signature }
 */
import { AsnParser } from "@peculiar/asn1-schema";
import { AlgorithmIdentifier, Extensions, Time } from "@peculiar/asn1-x509";
import { createHash, verify, type X509Certificate } from "node:crypto";
import { promisify } from "node:util";
import { DerError, DerReader, TAG } from "./der.ts";
import { comparableName } from "./distinguished-name.ts";
import { isRevoked, readRevokedSerials, type RevokedSerials } from "./revoked-serials.ts";
import { BROKEN_HASHES, SIGNATURE_HASHES } from "./signature-algorithms.ts";

const verifyInBackground = promisify(verify);

const CRL_NUMBER = "2.5.29.20";
const DELTA_INDICATOR = "2.5.29.27";

/** Plain data, so that a worker thread can return it. */
export interface RevocationListContents {
  /** In canonical form (distinguished-name.ts). */
  readonly issuerName: string;
  /** Unix ms. */
  readonly thisUpdateMs: number;
  /** Unix ms, or null if the list has no `nextUpdate`. */
  readonly nextUpdateMs: number | null;
  /** The CRL number, which orders lists with the same `thisUpdate`. */
  readonly number: bigint;
  readonly serials: RevokedSerials;
  /** SHA-256 of the whole list, hex. */
  readonly fingerprint: string;
  /** The encoded tbsCertList. */
  readonly signed: Uint8Array;
  readonly signature: Uint8Array;
  /** Null if the algorithm has a built-in hash. */
  readonly hash: string | null;
}

export class RevocationList {
  readonly issuerName: string;
  readonly thisUpdateMs: number;
  readonly nextUpdateMs: number | null;
  readonly number: bigint;
  readonly fingerprint: string;
  readonly #contents: RevocationListContents;
  /**
   * Signature results by CA fingerprint, because hashing a large list blocks the event loop. An invalid key or one of
   * the wrong type counts as false, because two CAs may share a name.
   */
  readonly #verdicts = new Map<string, boolean>();

  constructor(contents: RevocationListContents) {
    this.#contents = contents;
    this.issuerName = contents.issuerName;
    this.thisUpdateMs = contents.thisUpdateMs;
    this.nextUpdateMs = contents.nextUpdateMs;
    this.number = contents.number;
    this.fingerprint = contents.fingerprint;
  }

  get revokedCount(): number {
    return this.#contents.serials.count;
  }

  /** Whether the list revokes this serial number, given in the form of `serialText`. */
  names(serial: string): boolean {
    return isRevoked(this.#contents.serials, serial);
  }

  /** Synchronous. Uses the cached result if `checkSignature` ran before. */
  isSignedBy(authority: X509Certificate): boolean {
    const { hash, signed, signature } = this.#contents;
    let verdict = this.#verdicts.get(authority.fingerprint256);
    if (verdict !== undefined) return verdict;
    try {
      verdict = verify(hash, signed, authority.publicKey, signature);
    } catch {
      verdict = false;
    }
    this.#verdicts.set(authority.fingerprint256, verdict);
    return verdict;
  }

  /** Computes the result of `isSignedBy` in the thread pool. */
  async checkSignature(authority: X509Certificate): Promise<void> {
    const { hash, signed, signature } = this.#contents;
    if (this.#verdicts.has(authority.fingerprint256)) return;
    const check = () => verifyInBackground(hash, signed, authority.publicKey, signature);
    const verdict = await Promise.try(check).catch(() => false);
    this.#verdicts.set(authority.fingerprint256, verdict);
  }
}

/**
 * @throws DerError if the list is invalid or uses an unsupported feature, because enforcing only part of it would give
 * false assurance
 */
export function parseRevocationList(der: Buffer): RevocationListContents {
  const outer = new DerReader(der);
  const parts = new DerReader(outer.next(TAG.sequence).content);
  outer.end();
  const signed = parts.next(TAG.sequence);
  const algorithm = parts.next(TAG.sequence).whole;
  const signature = parts.next(TAG.bitString).content.subarray(1);
  parts.end();
  return {
    ...parseBody(signed.content, algorithm),
    fingerprint: createHash("sha256").update(der).digest("hex"),
    signed: signed.whole,
    signature,
    hash: signingHash(algorithm),
  };
}

type Body = Omit<RevocationListContents, "fingerprint" | "signed" | "signature" | "hash">;

function parseBody(content: Buffer, outerAlgorithm: Buffer): Body {
  const reader = new DerReader(content);
  reader.optional(TAG.integer);
  if (!reader.next(TAG.sequence).whole.equals(outerAlgorithm)) {
    throw new DerError("it names two different signature algorithms");
  }
  const issuerName = comparableName(reader.next(TAG.sequence).whole);
  const thisUpdateMs = timeOf(reader.next().whole);
  const isTime = reader.nextTag === TAG.utcTime || reader.nextTag === TAG.generalizedTime;
  const nextUpdateMs = isTime ? timeOf(reader.next().whole) : null;
  const serials = readRevokedSerials(reader.optional(TAG.sequence)?.content ?? Buffer.alloc(0));
  const extensions = reader.optional(0xa0);
  reader.end();
  const number = extensions === null ? 0n : listNumber(extensions.content);
  return { issuerName, thisUpdateMs, nextUpdateMs, number, serials };
}

/**
 * Rejects critical extensions, which mark partitioned, delta and indirect lists. A delta list is rejected even if it is
 * not marked critical, because using it as a full list would accept all earlier revoked certificates.
 */
function listNumber(der: Buffer): bigint {
  let number = 0n;
  for (const { extnID, critical, extnValue } of AsnParser.parse(der, Extensions)) {
    if (critical || extnID === DELTA_INDICATOR) {
      throw new DerError(`it has the critical extension ${extnID}: only complete lists are read`);
    }
    // The library's integers have at most four bytes, but a CRL number may have twenty (RFC 5280, 5.2.3).
    if (extnID === CRL_NUMBER) number = wholeNumber(Buffer.from(extnValue.buffer));
  }
  return number;
}

function wholeNumber(der: Buffer): bigint {
  const reader = new DerReader(der);
  const bytes = reader.next(TAG.integer).content;
  reader.end();
  return bytes.length === 0 ? 0n : BigInt(`0x${bytes.toString("hex")}`);
}

function timeOf(der: Buffer): number {
  return AsnParser.parse(der, Time).getTime().getTime();
}

function signingHash(algorithm: Buffer): string | null {
  const identifier = AsnParser.parse(algorithm, AlgorithmIdentifier).algorithm;
  const broken = BROKEN_HASHES.get(identifier);
  if (broken !== undefined) throw new DerError(`its signature uses ${broken}, which can be forged`);
  const hash = SIGNATURE_HASHES.get(identifier);
  if (hash === undefined) throw new DerError(`its signature algorithm ${identifier} is not known`);
  return hash;
}
