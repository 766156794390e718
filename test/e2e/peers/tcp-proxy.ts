/** A TCP proxy that records the dialer's bytes, and can pause, throttle or reset connections. */
import { connect, createServer } from "node:net";
import type { AddressInfo, Server, Socket } from "node:net";

export interface TcpProxyOptions {
  /** Bandwidth limit for the dialer. Without it, the proxy is unthrottled and records the bytes. */
  readonly bytesPerMs?: number;
}

export class TcpProxy {
  readonly address: string;
  /** The dialer's bytes. Empty if the proxy is throttled. */
  readonly captured: Buffer[] = [];
  readonly #server: Server;
  readonly #sockets: Set<Socket>;
  #held = false;

  private constructor(server: Server, sockets: Set<Socket>) {
    this.#server = server;
    this.#sockets = sockets;
    this.address = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  }

  static async to(target: string, options: TcpProxyOptions = {}): Promise<TcpProxy> {
    const [host, port] = target.split(":") as [string, string];
    const sockets = new Set<Socket>();
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    const proxy = new TcpProxy(server, sockets);
    server.on("connection", (inbound) => {
      const outbound = connect({ host, port: Number(port) });
      for (const [socket, other] of [
        [inbound, outbound],
        [outbound, inbound],
      ] as const) {
        sockets.add(socket);
        socket.on("error", () => undefined);
        socket.on("close", () => {
          sockets.delete(socket);
          other.destroy();
        });
      }
      const { bytesPerMs } = options;
      if (bytesPerMs === undefined) {
        inbound.on("data", (chunk: Buffer) => {
          proxy.captured.push(chunk);
          outbound.write(chunk);
        });
      } else {
        passSlowly(inbound, outbound, bytesPerMs);
      }
      outbound.on("data", (chunk: Buffer) => {
        inbound.write(chunk);
      });
      if (proxy.#held) {
        inbound.pause();
      }
    });
    return proxy;
  }

  /** Stops reading, so that the dialers' send buffers fill. */
  hold(): void {
    this.#held = true;
    for (const socket of this.#sockets) {
      socket.pause();
    }
  }

  release(): void {
    this.#held = false;
    for (const socket of this.#sockets) {
      socket.resume();
    }
  }

  /** Resets every connection. */
  cut(): void {
    for (const socket of this.#sockets) {
      socket.resetAndDestroy();
    }
  }

  async close(): Promise<void> {
    this.cut();
    await new Promise((resolve) => this.#server.close(resolve));
  }
}

/** Throttles reading, so that the backlog builds up at the dialer. */
function passSlowly(inbound: Socket, outbound: Socket, bytesPerMs: number): void {
  inbound.on("data", (chunk: Buffer) => {
    outbound.write(chunk);
    inbound.pause();
    setTimeout(() => inbound.resume(), chunk.length / bytesPerMs);
  });
  inbound.on("end", () => outbound.end());
}
