/** Reads from client sockets into one shared buffer if this Node.js version allows it, and otherwise through "data" events. */
import type { Socket } from "node:net";
import type { TLSSocket } from "node:tls";
import type { ByteStream } from "./byte-stream.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import { readIntoStaticBuffer } from "./static-read.ts";
import { readTlsIntoStaticBuffer } from "../../../platform/os/tls-static-read.ts";

/** Consumes input. The bytes may be overwritten as soon as `receive` returns. */
export interface ByteReceiver {
  receive(bytes: Buffer, length: number): void;
}

/** The size of the read buffer that all connections share. */
const READ_BUFFER_BYTES = 64 * 1024;

export class ClientReader {
  #staticBuffer: Buffer | null = null;
  readonly #logger: ServerLogger;
  #isStatic: boolean;
  #isTlsStatic: boolean;

  /** With `isStatic` false, only "data" events are used. */
  constructor(isStatic: boolean, logger: ServerLogger) {
    this.#isStatic = isStatic;
    this.#isTlsStatic = isStatic;
    this.#logger = logger;
  }

  /** Allocated lazily, because reading through events does not need it. */
  #buffer(): Buffer {
    this.#staticBuffer ??= Buffer.allocUnsafeSlow(READ_BUFFER_BYTES);
    return this.#staticBuffer;
  }

  /** Whether plain connections are read into the static buffer. */
  get isStatic(): boolean {
    return this.#isStatic;
  }

  /** Whether TLS connections are read into the static buffer. */
  get isTlsStatic(): boolean {
    return this.#isTlsStatic;
  }

  /** Starts reading a paused, accepted socket. `add` creates the connection on the stream that replaces the socket. */
  read(accepted: Socket, add: (stream: Socket) => ByteReceiver): void {
    const stream = this.#isStatic ? this.#readStatically(accepted, add) : false;
    if (!stream) this.readByEvents(accepted, add(accepted));
  }

  /** Starts reading a TLS socket whose handshake has just completed. */
  readTls(socket: TLSSocket, receiver: ByteReceiver): void {
    const buffer = this.#buffer();
    if (this.#isTlsStatic && socket.readableLength === 0) {
      const receive = (length: number): void => receiver.receive(buffer, length);
      if (readTlsIntoStaticBuffer(socket, buffer, receive)) return;
      this.#isTlsStatic = false;
      this.#notify("TLS");
    }
    this.readByEvents(socket, receiver);
  }

  readByEvents(stream: ByteStream, receiver: ByteReceiver): void {
    stream.on("data", (bytes: Buffer) => receiver.receive(bytes, bytes.length));
    stream.resume();
  }

  #readStatically(accepted: Socket, add: (stream: Socket) => ByteReceiver): boolean {
    const buffer = this.#buffer();
    // Reading may begin before there is a connection.
    let receiver: ByteReceiver | null = null;
    const stream = readIntoStaticBuffer(accepted, buffer, (_socket, length) => {
      receiver?.receive(buffer, length);
    });
    if (stream === null) {
      this.#isStatic = false;
      this.#notify("plain");
      return false;
    }
    receiver = add(stream);
    return true;
  }

  #notify(connections: string): void {
    const fields = { connections };
    this.#logger.warn(
      fields,
      "this Node version does not allow static read buffers; reading by events",
    );
  }
}
