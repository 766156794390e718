/** Measures how long a server stalls, by sending PINGs a millisecond apart. */
import { connect, type Socket } from "node:net";
import { performance } from "node:perf_hooks";
import { LatencyHistogram } from "./latency-histogram.ts";

const INTERVAL_MS = 1;

export class Pinger {
  readonly #socket: Socket;
  #waits = new LatencyHistogram();
  #askedMs = 0;

  constructor(port: number) {
    this.#socket = connect({ host: "127.0.0.1", port, noDelay: true }, () => this.#ask());
    this.#socket.on("data", () => {
      this.#waits.record(performance.now() - this.#askedMs);
      setTimeout(() => this.#ask(), INTERVAL_MS);
    });
    // If the server is gone, the row's own requests fail.
    this.#socket.on("error", () => this.#socket.destroy());
  }

  /** The latencies since the last call. */
  take(): { readonly p999Ms: number; readonly maxMs: number } {
    const waits = this.#waits;
    this.#waits = new LatencyHistogram();
    return { p999Ms: waits.percentileMs(0.999), maxMs: waits.maxMs };
  }

  close(): void {
    this.#socket.destroy();
  }

  #ask(): void {
    if (this.#socket.destroyed) return;
    this.#askedMs = performance.now();
    this.#socket.write("PING\r\n");
  }
}
