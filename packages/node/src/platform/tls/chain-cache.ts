/**
 * Caches parsed certificates and signature checks, whose results never change. After a revocation list changes,
 * thousands of connections with the same few issuers are verified again.
 * It also keeps the intermediate certificates of valid chains, because a resumed session presents only its leaf. They
 * are candidates for path building, not trust anchors.
 */
import type { X509Certificate } from "node:crypto";
import {
  certificateContents,
  comparableNamesOf,
  type CertificateContents,
} from "./certificate-contents.ts";
import { REMEMBERED_MAX } from "./limits.ts";

export class ChainCache {
  readonly #contents = new BoundedMap<CertificateContents | null>();
  readonly #signatures = new BoundedMap<boolean>();
  readonly #intermediates = new BoundedMap<Intermediate>();

  /** Returns null if the certificate is malformed. */
  contents(certificate: X509Certificate): CertificateContents | null {
    return this.#contents.getOrSet(certificate.fingerprint256, () => {
      try {
        return certificateContents(certificate);
      } catch {
        return null;
      }
    });
  }

  /**
   * Checks only the signature, not names, constraints or dates. An unauthenticated client may present an issuer with an
   * invalid key, which counts as false.
   */
  hasSigned(issuer: X509Certificate, subject: X509Certificate): boolean {
    const key = `${issuer.fingerprint256}/${subject.fingerprint256}`;
    return this.#signatures.getOrSet(key, () => {
      try {
        return subject.verify(issuer.publicKey);
      } catch {
        return false;
      }
    });
  }

  rememberIntermediate(certificate: X509Certificate): void {
    this.#intermediates.getOrSet(certificate.fingerprint256, () => ({
      certificate,
      name: comparableNamesOf(certificate).subjectName,
    }));
  }

  /** `name` must be in canonical form. */
  intermediatesNamed(name: string): readonly X509Certificate[] {
    const found: X509Certificate[] = [];
    for (const each of this.#intermediates.values()) {
      if (each.name === name) found.push(each.certificate);
    }
    return found;
  }
}

interface Intermediate {
  readonly certificate: X509Certificate;
  readonly name: string;
}

/** An LRU cache. */
class BoundedMap<T> {
  readonly #entries = new Map<string, T>();

  getOrSet(key: string, make: () => T): T {
    const known = this.#entries.get(key);
    const value = known === undefined ? make() : known;
    this.#entries.delete(key);
    this.#entries.set(key, value);
    if (this.#entries.size > REMEMBERED_MAX) {
      const [oldest] = this.#entries.keys();
      this.#entries.delete(oldest);
    }
    return value;
  }

  values(): Iterable<T> {
    return this.#entries.values();
  }
}
