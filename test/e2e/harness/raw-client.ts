/** A TCP client that sends exactly the given bytes and records what it receives. */
import { connect, type Socket } from "node:net";
import { until } from "./cluster.ts";

export class RawClient {
  readonly #socket: Socket;
  #received = "";
  #receivedBytes = 0;
  #closed = false;

  static async connect(port: number): Promise<RawClient> {
    const socket = connect({ port, host: "127.0.0.1", noDelay: true });
    await new Promise<void>((resolve, reject) => {
      socket.once("connect", resolve);
      socket.once("error", reject);
    });
    return new RawClient(socket);
  }

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", (bytes: Buffer) => {
      this.#received += bytes.toString("latin1");
      this.#receivedBytes += bytes.length;
    });
    // Tests accept a connection reset as a close.
    socket.on("error", () => undefined);
    socket.on("close", () => (this.#closed = true));
  }

  get received(): string {
    return this.#received;
  }

  get receivedBytes(): number {
    return this.#receivedBytes;
  }

  get isClosed(): boolean {
    return this.#closed;
  }

  /** Resolves when the kernel has accepted the bytes, or when the connection has closed. */
  send(bytes: Buffer | string): Promise<void> {
    return new Promise((resolve) => {
      if (this.#closed || this.#socket.destroyed) return resolve();
      const done = (): void => {
        this.#socket.off("close", done);
        resolve();
      };
      this.#socket.once("close", done);
      this.#socket.write(bytes, done);
    });
  }

  /** Queues bytes without waiting for the kernel. */
  push(bytes: Buffer | string): void {
    this.#socket.write(bytes);
  }

  /** Stops reading, so that the receive window fills up. */
  stopReading(): void {
    this.#socket.pause();
  }

  /** Bytes that are still in the socket's write buffer. */
  get unsentBytes(): number {
    return this.#socket.writableLength;
  }

  async receives(text: string): Promise<void> {
    await until(`${JSON.stringify(text)} is received`, () => this.#received.includes(text));
  }

  async isClosedByServer(): Promise<void> {
    await until("the connection is closed", () => this.#closed);
  }

  close(): void {
    this.#socket.destroy();
  }
}
