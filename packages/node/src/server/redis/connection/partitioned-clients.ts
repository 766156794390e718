/**
 * Handles the clients of a partitioned node. A client that sends a request gets an error. A silent one would never notice: it would keep
 * using its cache, or wait for messages and elements that go to other nodes.
 */

export interface PartitionedClientsPorts {
  nowMs(): number;
  /** Whether the node rejects all requests, so that clients lose nothing by being disconnected. */
  isCutOff(): boolean;
  /** Whether the node rejects reads although it still accepts credentials (replica-serve-stale-data). */
  refusesReads(): boolean;
  /** cut-off-client-timeout-ms. With 0, clients are not closed. */
  timeoutMs(): number;
  invalidateCaches(): void;
  closeConnections(): void;
}

export class PartitionedClients {
  readonly #ports: PartitionedClientsPorts;
  #servesReads = true;
  /** When the partition was detected or clients were last closed for it. Null if the node is not partitioned. */
  #sinceMs: number | null = null;

  constructor(ports: PartitionedClientsPorts) {
    this.#ports = ports;
  }

  /** To be called a few times a second. */
  look(): void {
    const isCutOff = this.#ports.isCutOff();
    const servesReads = !isCutOff && !this.#ports.refusesReads();
    // Data that is too stale to be read here is also too stale for client caches.
    if (this.#servesReads && !servesReads) this.#ports.invalidateCaches();
    this.#servesReads = servesReads;
    if (isCutOff) this.#closeWhenDue();
    else this.#sinceMs = null;
  }

  /** Repeats after every timeout, so that clients that reconnected to this node get another chance to reach a different one. */
  #closeWhenDue(): void {
    const nowMs = this.#ports.nowMs();
    const timeoutMs = this.#ports.timeoutMs();
    this.#sinceMs = Math.min(this.#sinceMs ?? nowMs, nowMs);
    if (timeoutMs === 0 || nowMs - this.#sinceMs < timeoutMs) return;
    this.#sinceMs = nowMs;
    this.#ports.closeConnections();
  }
}
