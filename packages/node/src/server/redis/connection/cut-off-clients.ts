/**
 * The clients of a node that has lost its cluster. Who asks it something is told so. Who does not ask would never know: it goes on with
 * what it has cached, or waits for messages and elements that go elsewhere.
 */

export interface CutOffPorts {
  nowMs(): number;
  /** It honours nobody: nothing is lost by leaving it. */
  isCutOff(): boolean;
  /** It refuses reads though it honours credentials (replica-serve-stale-data). */
  refusesReads(): boolean;
  /** cut-off-client-timeout-ms; 0: they stay. */
  timeoutMs(): number;
  invalidateCaches(): void;
  closeConnections(): void;
}

export class CutOffClients {
  readonly #ports: CutOffPorts;
  #servesReads = true;
  /** Since when it is seen to be cut off, or when connections were last closed for that; null: it is not. */
  #sinceMs: number | null = null;

  constructor(ports: CutOffPorts) {
    this.#ports = ports;
  }

  /** To be called a few times a second. */
  look(): void {
    const isCutOff = this.#ports.isCutOff();
    const servesReads = !isCutOff && !this.#ports.refusesReads();
    // What is too old to be read here is too old to be kept there.
    if (this.#servesReads && !servesReads) this.#ports.invalidateCaches();
    this.#servesReads = servesReads;
    if (isCutOff) this.#closeWhenDue();
    else this.#sinceMs = null;
  }

  /** Again and again: who has come back to this node gets another chance at the others. */
  #closeWhenDue(): void {
    const nowMs = this.#ports.nowMs();
    const timeoutMs = this.#ports.timeoutMs();
    this.#sinceMs = Math.min(this.#sinceMs ?? nowMs, nowMs);
    if (timeoutMs === 0 || nowMs - this.#sinceMs < timeoutMs) return;
    this.#sinceMs = nowMs;
    this.#ports.closeConnections();
  }
}
