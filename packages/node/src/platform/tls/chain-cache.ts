/**
 * Caches parsed certificates and signature checks, whose results never change. After a revocation list changes,
 * thousands of connections with the same few issuers are verified again.
 * It also keeps the intermediate certificates of valid chains, because a resumed session presents only its leaf. They
 * are candidates for path building, not trust anchors.
 */
import type { X509Certificate } from "node:crypto";
import { LRUCache } from "lru-cache";
import {
  certificateContents,
  comparableNamesOf,
  type CertificateContents,
} from "./certificate-contents.ts";
import { REMEMBERED_MAX } from "./limits.ts";

/** Unlike `max`, a size limit allocates nothing in advance. */
const CAPACITY = { maxSize: REMEMBERED_MAX, sizeCalculation: () => 1 };

export class ChainCache {
  /** The cache cannot hold null, so `false` marks a malformed certificate. */
  readonly #contents = new LRUCache<string, CertificateContents | false>(CAPACITY);
  readonly #signatures = new LRUCache<string, boolean>(CAPACITY);
  readonly #intermediates = new LRUCache<string, Intermediate>(CAPACITY);

  /** Returns null if the certificate is malformed. */
  contents(certificate: X509Certificate): CertificateContents | null {
    const key = certificate.fingerprint256;
    return cached(this.#contents, key, () => certificateContents(certificate)) || null;
  }

  /**
   * Checks only the signature, not names, constraints or dates. An unauthenticated client may present an issuer with an
   * invalid key, which counts as false.
   */
  hasSigned(issuer: X509Certificate, subject: X509Certificate): boolean {
    const key = `${issuer.fingerprint256}/${subject.fingerprint256}`;
    return cached(this.#signatures, key, () => subject.verify(issuer.publicKey));
  }

  rememberIntermediate(certificate: X509Certificate): void {
    const key = certificate.fingerprint256;
    if (this.#intermediates.get(key) !== undefined) return;
    this.#intermediates.set(key, { certificate, name: comparableNamesOf(certificate).subjectName });
  }

  /** `name` must be in canonical form. */
  intermediatesNamed(name: string): readonly X509Certificate[] {
    const oldestFirst = [...this.#intermediates.values()].toReversed();
    return oldestFirst.filter((each) => each.name === name).map(({ certificate }) => certificate);
  }
}

interface Intermediate {
  readonly certificate: X509Certificate;
  readonly name: string;
}

/** A computation that throws gives `false`, which is cached too. */
function cached<T extends object | boolean>(
  cache: LRUCache<string, T | false>,
  key: string,
  compute: () => T,
): T | false {
  let value = cache.get(key);
  if (value !== undefined) return value;
  try {
    value = compute();
  } catch {
    value = false;
  }
  cache.set(key, value);
  return value;
}
