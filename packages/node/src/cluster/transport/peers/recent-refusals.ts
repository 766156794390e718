/** Remembers why nodes recently failed to connect to this one, so that an operator can be shown the cause. */
import type { X509Certificate } from "node:crypto";
import { certificateNames } from "../../../platform/tls/certificate-names.ts";

/** Longer than the longest delay between two attempts of a refused node. */
export const REFUSAL_KEPT_MS = 12_000;
/** Beyond this many names, the least recently refused one is forgotten. */
export const REFUSED_NAMES_MAX = 64;

interface RecentRefusal {
  readonly text: string;
  readonly atMs: number;
  readonly attempts: number;
}

/** A node retries, unlike a single handshake of `ferrite certs check` or of a node that is stopping. */
const ATTEMPTS_MIN = 3;

export class RecentRefusals {
  readonly #byName = new Map<string, RecentRefusal>();

  /** Before its hello, a node is known only by the name in its certificate, which may be unverified. */
  record(peer: string | X509Certificate, text: string, nowMs: number): void {
    const name = typeof peer === "string" ? peer : nameIn(peer);
    if (name === undefined) return;
    const attempts = (this.#recent(name, nowMs)?.attempts ?? 0) + 1;
    this.#byName.delete(name);
    this.#byName.set(name, { text, atMs: nowMs, attempts });
    const [oldest] = this.#byName.keys();
    if (this.#byName.size > REFUSED_NAMES_MAX) this.#byName.delete(oldest);
  }

  forget(name: string): void {
    this.#byName.delete(name);
  }

  /** Why the node's attempts keep failing, or null. */
  of(name: string, nowMs: number): string | null {
    const recent = this.#recent(name, nowMs);
    return recent !== undefined && recent.attempts >= ATTEMPTS_MIN ? recent.text : null;
  }

  #recent(name: string, nowMs: number): RecentRefusal | undefined {
    const known = this.#byName.get(name);
    return known !== undefined && nowMs - known.atMs < REFUSAL_KEPT_MS ? known : undefined;
  }
}

function nameIn(certificate: X509Certificate): string | undefined {
  const names = certificateNames(certificate);
  return "malformed" in names ? undefined : (names.commonNames.at(0) ?? names.dnsNames.at(0));
}
