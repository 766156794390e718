/** One proxied connection between two nodes, with a separate condition for each direction. */
import { connect, type Socket } from "node:net";
import type { LinkCondition } from "./link-conditions.ts";
import { ProxiedStream } from "./proxied-stream.ts";

export interface ProxiedEnds {
  readonly from: number;
  readonly to: number;
  readonly targetPort: number;
}

export class ProxiedConnection {
  readonly from: number;
  readonly to: number;
  readonly #targetPort: number;
  readonly #inbound: Socket;
  readonly #random: () => number;
  readonly #onClosed: () => void;
  #outbound: Socket | null = null;
  #there: ProxiedStream | null = null;
  #back: ProxiedStream | null = null;

  /** `inbound` was accepted and not read yet. `onClosed` is called when both sides are gone. */
  constructor(ends: ProxiedEnds, inbound: Socket, random: () => number, onClosed: () => void) {
    this.from = ends.from;
    this.to = ends.to;
    this.#targetPort = ends.targetPort;
    this.#inbound = inbound;
    this.#random = random;
    inbound.setNoDelay(true);
    // The nodes see the error themselves, and each direction forwards the close.
    inbound.on("error", () => undefined);
    inbound.on("close", () => {
      if (this.#outbound?.destroyed ?? true) onClosed();
    });
    this.#onClosed = onClosed;
  }

  /** Sets the conditions of both directions. The proxy connects to the target once the forward direction is not cut. */
  set(there: LinkCondition, back: LinkCondition): void {
    if (this.#outbound === null && !there.isCut && !this.#inbound.destroyed) this.#callThrough();
    this.#there?.set(there);
    this.#back?.set(back);
  }

  /** Resets both sides. */
  reset(): void {
    this.#inbound.resetAndDestroy();
    this.#outbound?.resetAndDestroy();
  }

  #callThrough(): void {
    const port = this.#targetPort;
    const outbound = connect({ host: "127.0.0.1", port, noDelay: true, allowHalfOpen: true });
    this.#outbound = outbound;
    outbound.on("error", () => undefined);
    outbound.on("close", () => {
      if (this.#inbound.destroyed) this.#onClosed();
    });
    this.#there = new ProxiedStream(this.#inbound, outbound, this.#random);
    this.#back = new ProxiedStream(outbound, this.#inbound, this.#random);
  }
}
