/** A loopback proxy that forwards all bytes after a fixed delay, for kernels without `netem`. */
import { once } from "node:events";
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";

/** Shared by the proxies of a cluster, and changed while they are in use. */
export interface Delay {
  /** Timers add up to a millisecond, so `roundTripMs` measures the actual delay. */
  oneWayMs: number;
}

export class DelayProxy {
  readonly #server: Server;
  readonly #sockets = new Set<Socket>();

  /** `targetPort` need not be listening yet. */
  static async before(targetPort: number, delay: Delay): Promise<DelayProxy> {
    const proxy = new DelayProxy(targetPort, delay);
    await once(proxy.#server.listen(0, "127.0.0.1"), "listening");
    return proxy;
  }

  private constructor(targetPort: number, delay: Delay) {
    this.#server = createServer({ noDelay: true }, (inbound) => {
      const outbound = connect({ host: "127.0.0.1", port: targetPort, noDelay: true });
      this.#pass(inbound, outbound, delay);
      this.#pass(outbound, inbound, delay);
    });
  }

  get port(): number {
    return (this.#server.address() as AddressInfo).port;
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #pass(source: Socket, destination: Socket, delay: Delay): void {
    const waiting: { readonly dueMs: number; readonly bytes: Buffer }[] = [];
    const deliver = (): void => {
      while (waiting.length > 0 && waiting[0].dueMs <= performance.now()) {
        destination.write(waiting.shift()!.bytes);
      }
      if (waiting.length > 0) setTimeout(deliver, waiting[0].dueMs - performance.now());
    };
    this.#sockets.add(source);
    source.on("data", (bytes: Buffer) => {
      if (waiting.push({ dueMs: performance.now() + delay.oneWayMs, bytes }) === 1) deliver();
    });
    // The servers report connection errors themselves.
    source.on("error", () => destination.destroy());
    source.on("close", () => {
      this.#sockets.delete(source);
      destination.destroy();
    });
  }
}
