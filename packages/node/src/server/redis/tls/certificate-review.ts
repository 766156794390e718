/**
 * Rechecks the certificates of open connections after CAs or revocation lists have changed. It works in time slices so that
 * clients are served meanwhile, and verifies each distinct certificate once.
 */
import type { CertificateRefusal } from "../../../platform/tls/live-credentials.ts";
import type { ClientTls } from "../../../platform/tls/client-tls.ts";

/** A connection over TLS. */
export interface ReviewedConnection {
  readonly tls: ClientTls | null;
}

export interface ReviewParts<T extends ReviewedConnection> {
  readonly connections: () => Iterable<T>;
  readonly examine: (tls: ClientTls) => CertificateRefusal | null;
  /** May be called for a connection that has closed in the meantime. */
  readonly refuse: (connection: T, refusal: CertificateRefusal) => void;
  /** The length of a time slice. */
  readonly sliceMs: number;
  readonly monotonicNowMs: () => number;
}

export class CertificateReview<T extends ReviewedConnection> {
  readonly #parts: ReviewParts<T>;
  /** The generation of the running review. An older review stops when this changes. */
  #current = 0;

  constructor(parts: ReviewParts<T>) {
    this.#parts = parts;
  }

  /** Starts a review, and abandons any that is in progress. */
  start(): void {
    const number = ++this.#current;
    const waiting = [...this.#parts.connections()].filter((each) => each.tls !== null);
    const known = new Map<string, CertificateRefusal | null>();
    const { monotonicNowMs, sliceMs } = this.#parts;
    const slice = (): void => {
      const endMs = monotonicNowMs() + sliceMs;
      // The clock is read after a check, so the review progresses even if the machine stalls for a whole slice.
      while (number === this.#current && waiting.length > 0) {
        this.#look(waiting.pop() as T, known);
        if (monotonicNowMs() >= endMs) return void setImmediate(slice);
      }
    };
    slice();
  }

  stop(): void {
    this.#current++;
  }

  #look(connection: T, known: Map<string, CertificateRefusal | null>): void {
    const { tls } = connection;
    if (tls === null) return;
    const key = tls.certificate?.fingerprint ?? "";
    let refusal = known.get(key);
    if (refusal === undefined) {
      refusal = this.#parts.examine(tls);
      known.set(key, refusal);
    }
    if (refusal !== null) this.#parts.refuse(connection, refusal);
  }
}
