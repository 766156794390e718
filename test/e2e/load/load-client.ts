/** One connection that runs a workload until it is stopped or disconnected, and measures the gaps between acknowledgements. */
import type { RespClient } from "../harness/resp-client.ts";
import type { Workload } from "./workload.ts";

export class LoadClient {
  readonly #client: RespClient;
  readonly #workload: Workload;
  readonly #ended: Promise<void>;
  #stopping = false;
  #acknowledged = 0;
  #lastAcknowledgedAtMs: number = performance.now();
  #longestGapMs = 0;
  #hasEnded = false;

  /** Starts the workload immediately. */
  constructor(client: RespClient, workload: Workload) {
    this.#client = client;
    this.#workload = workload;
    this.#ended = this.#run();
    // `stop` reports a failure. Until then it must not be an unhandled rejection.
    this.#ended.catch(() => undefined).finally(() => (this.#hasEnded = true));
  }

  /** Writes acknowledged since the last `mark`. */
  get acknowledged(): number {
    return this.#acknowledged;
  }

  /** True once the client has stopped, lost its connection, or received an unexpected error. */
  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  /** The longest time without an acknowledgement since the last `mark`. */
  get longestGapMs(): number {
    return this.#longestGapMs;
  }

  /** Resets the count and the longest gap. */
  mark(): void {
    this.#acknowledged = 0;
    this.#longestGapMs = 0;
  }

  /** Waits for the write in flight, then closes the connection. */
  async stop(): Promise<void> {
    this.#stopping = true;
    try {
      await this.#ended;
    } finally {
      this.#client.close();
    }
  }

  async #run(): Promise<void> {
    while (!this.#stopping && this.#client.isOpen) {
      const outcomes = await this.#workload.step(this.#client);
      const acknowledged = outcomes.filter((outcome) => outcome === "acknowledged").length;
      if (acknowledged === 0) continue;
      const nowMs = performance.now();
      this.#longestGapMs = Math.max(this.#longestGapMs, nowMs - this.#lastAcknowledgedAtMs);
      this.#lastAcknowledgedAtMs = nowMs;
      this.#acknowledged += acknowledged;
    }
  }
}
