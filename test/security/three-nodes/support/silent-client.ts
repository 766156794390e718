/** A client that connects, sends nothing, and records what it receives. */
import { connect, type Socket } from "node:net";
import { until } from "../../../e2e/harness/cluster.ts";

export class SilentClient {
  readonly #socket: Socket;
  #received = "";
  #isClosed = false;

  /** `localAddress` is the source address. */
  static async connect(port: number, host: string, localAddress?: string): Promise<SilentClient> {
    const from = localAddress === undefined ? {} : { localAddress };
    const socket = connect({ port, host, ...from });
    const client = new SilentClient(socket);
    await new Promise<void>((resolve, reject) => {
      socket.once("connect", resolve);
      socket.once("error", reject);
    });
    return client;
  }

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", (bytes: Buffer) => (this.#received += bytes.toString("latin1")));
    // A reset counts as a normal close.
    socket.on("error", () => undefined);
    socket.on("close", () => (this.#isClosed = true));
  }

  get isClosed(): boolean {
    return this.#isClosed;
  }

  /** Waits until the node closes the connection, and returns all that was received. */
  async readUntilClosed(): Promise<string> {
    await until("the node closes the connection", () => this.#isClosed);
    return this.#received;
  }

  close(): void {
    this.#socket.destroy();
  }
}
