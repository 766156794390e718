/**
 * Checks certificates against the revocation lists of all CAs. OpenSSL's `crl` option is not used: with it, one stale
 * list always rejects every certificate, and open connections are never checked again.
 */
import type { X509Certificate } from "node:crypto";
import type { ChainCache } from "./chain-cache.ts";
import type { CertificateRefusal } from "./live-credentials.ts";
import { subjectOf } from "./name-text.ts";
import type { RevocationList } from "./revocation-list.ts";

/** `tls-crl-stale`: whether certificates are accepted if their CA's list is stale or missing. */
export type StalePolicy = "accept" | "refuse";

export class RevocationLists {
  readonly lists: readonly RevocationList[];
  readonly #policy: StalePolicy;
  readonly #memory: ChainCache;
  readonly #byIssuer: ReadonlyMap<string, readonly RevocationList[]>;
  /** Caches `newestOf` by the issuer's fingerprint. */
  readonly #newest = new Map<string, RevocationList | null>();

  constructor(lists: readonly RevocationList[], policy: StalePolicy, memory: ChainCache) {
    this.lists = lists;
    this.#policy = policy;
    this.#memory = memory;
    this.#byIssuer = Map.groupBy(lists, (list) => list.issuerName);
  }

  /** Checks each certificate of a path, except the trust anchor, against its issuer's list. */
  checkPath(path: readonly X509Certificate[], nowMs: number): CertificateRefusal | null {
    if (this.lists.length === 0) return null;
    for (let index = 0; index + 1 < path.length; index++) {
      const refusal = this.#check(path[index], path[index + 1], nowMs);
      if (refusal !== null) return refusal;
    }
    return null;
  }

  #check(
    certificate: X509Certificate,
    issuer: X509Certificate,
    nowMs: number,
  ): CertificateRefusal | null {
    const list = this.newestOf(issuer);
    const serial = this.#memory.contents(certificate)?.serial ?? "";
    if (list?.names(serial) === true) {
      const text =
        `the certificate with the serial number ${certificate.serialNumber} was revoked by its ` +
        "CA";
      return { reason: "revoked", text };
    }
    if (this.#policy === "accept" || (list !== null && !isStale(list, nowMs))) return null;
    const ca = `its CA "${subjectOf(issuer).replaceAll("\n", ", ")}"`;
    const problem =
      list === null
        ? `there is no revocation list of ${ca}`
        : `the revocation list of ${ca} is out of date`;
    const text = `${problem}, and tls-crl-stale is refuse`;
    return { reason: "staleRevocationList", text };
  }

  /** The newest list that this CA has signed, or null. */
  newestOf(issuer: X509Certificate): RevocationList | null {
    return this.#newest.getOrInsertComputed(issuer.fingerprint256, () => {
      const contents = this.#memory.contents(issuer);
      if (contents?.mayIssueLists === false) return null;
      const named = this.#byIssuer.get(contents?.subjectName ?? "") ?? [];
      return named.filter((list) => list.isSignedBy(issuer)).toSorted(newestFirst)[0] ?? null;
    });
  }
}

function newestFirst(a: RevocationList, b: RevocationList): number {
  if (a.thisUpdateMs !== b.thisUpdateMs) return b.thisUpdateMs - a.thisUpdateMs;
  return a.number === b.number ? 0 : a.number < b.number ? 1 : -1;
}

/** Past its `nextUpdate`, or not valid yet. */
export function isStale(list: RevocationList, nowMs: number): boolean {
  return list.thisUpdateMs > nowMs || (list.nextUpdateMs !== null && list.nextUpdateMs <= nowMs);
}
