/** A TCP proxy that can silently drop traffic in one or both directions. */
import { connect, createServer, type AddressInfo, type Server, type Socket } from "node:net";

export class GatedProxy {
  readonly port: number;
  readonly #server: Server;
  readonly #sockets: Set<Socket> = new Set();
  #losing: "nothing" | "inbound" | "both" = "nothing";

  /** Starts the proxy. The server at `targetPort` does not have to be listening yet. */
  static async before(targetPort: number): Promise<GatedProxy> {
    const server = createServer();
    await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
    return new GatedProxy(server, targetPort);
  }

  private constructor(server: Server, targetPort: number) {
    this.#server = server;
    this.port = (server.address() as AddressInfo).port;
    server.on("connection", (inbound) => {
      const outbound = connect({ host: "127.0.0.1", port: targetPort, noDelay: true });
      inbound.setNoDelay(true);
      this.#follow(inbound, outbound);
      this.#follow(outbound, inbound);
      inbound.on("data", (bytes) => this.isLosing || outbound.write(bytes));
      outbound.on("data", (bytes) => this.#losing === "both" || inbound.write(bytes));
    });
  }

  get isLosing(): boolean {
    return this.#losing !== "nothing";
  }

  /** Drops all traffic to the target port, or with "both" also the traffic from it. */
  lose(direction: "inbound" | "both" = "inbound"): void {
    this.#losing = direction;
  }

  /** Stops dropping, and closes the existing connections because they may have lost bytes. */
  pass(): void {
    this.#losing = "nothing";
    for (const socket of this.#sockets) socket.destroy();
  }

  async close(): Promise<void> {
    for (const socket of this.#sockets) socket.destroy();
    await new Promise((resolve) => this.#server.close(resolve));
  }

  #follow(socket: Socket, other: Socket): void {
    this.#sockets.add(socket);
    // Pass a close on to the other side. The nodes report the error themselves.
    socket.on("error", () => other.destroy());
    socket.on("close", () => {
      this.#sockets.delete(socket);
      other.destroy();
    });
  }
}
