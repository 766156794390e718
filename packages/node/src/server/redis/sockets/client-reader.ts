/** Reads from client sockets into one shared buffer if this Node.js version allows it, and otherwise through "data" events. */
import { Socket, type BoundSocket, type Server } from "node:net";
import type { TLSSocket } from "node:tls";
import type { ByteStream } from "./byte-stream.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import { readTlsIntoStaticBuffer } from "../../../platform/os/tls-static-read.ts";

/** What is needed of Node's internals. */
interface AcceptedInternals {
  _handle: { useUserBuffer?: unknown; readStart?: unknown } | null;
  _server?: Server | null;
}

/**
 * Reading into one static buffer. A Node socket normally gets a fresh buffer for every read; with `onread` the kernel
 * writes into a buffer of ours, one for all clients, which saves an allocation per read.
 *
 * `onread` is documented only for outgoing sockets. For accepted ones, this wraps the handle in a new `Socket`, which is undocumented. So
 * every step is checked, and on `null` the caller falls back to "data" events. A test fails when that happens.
 * Takes over the connection of `accepted`, which must be paused since it was accepted (`pauseOnConnect`) and must not
 * be used afterwards. `onBytes` gets the number of bytes that lie at the start of `buffer` until it returns.
 */
export function readIntoStaticBuffer(
  accepted: Socket,
  buffer: Buffer,
  onBytes: (socket: Socket, length: number) => void,
): Socket | null {
  const internals = accepted as unknown as AcceptedInternals;
  const handle = internals._handle;
  if (handle === null || typeof handle !== "object") return null;
  if (typeof handle.useUserBuffer !== "function" || internals._server === undefined) return null;
  const server = internals._server;
  const options = {
    handle: handle as BoundSocket,
    allowHalfOpen: true,
    onread: {
      buffer,
      callback: (length: number): boolean => {
        onBytes(socket, length);
        return true;
      },
    },
  };
  // The server counts its connections by this field; without it, it would never finish closing.
  internals._handle = null;
  internals._server = null;
  const socket = new Socket(options);
  (socket as unknown as AcceptedInternals)._server = server ?? null;
  return socket;
}

/** Consumes input. The bytes may be overwritten as soon as `receive` returns. */
export interface ByteReceiver {
  receive(bytes: Buffer, length: number): void;
}

/** The size of the read buffer that all connections share. */
const READ_BUFFER_BYTES = 64 * 1024;

export class ClientReader {
  #staticBuffer: Buffer | null = null;
  readonly #logger: ServerLogger;
  /** Whether plain connections, and TLS connections, are read into the static buffer. */
  isStatic: boolean;
  isTlsStatic: boolean;

  /** With `isStatic` false, only "data" events are used. */
  constructor(isStatic: boolean, logger: ServerLogger) {
    this.isStatic = isStatic;
    this.isTlsStatic = isStatic;
    this.#logger = logger;
  }

  /** Allocated lazily, because reading through events does not need it. */
  #buffer(): Buffer {
    this.#staticBuffer ??= Buffer.allocUnsafeSlow(READ_BUFFER_BYTES);
    return this.#staticBuffer;
  }

  /** Starts reading a paused, accepted socket. `add` creates the connection on the stream that replaces the socket. */
  read(accepted: Socket, add: (stream: Socket) => ByteReceiver): void {
    if (this.isStatic) {
      const buffer = this.#buffer();
      // Reading may begin before there is a connection.
      let receiver: ByteReceiver | null = null;
      const stream = readIntoStaticBuffer(accepted, buffer, (_socket, length) => {
        receiver?.receive(buffer, length);
      });
      if (stream !== null) return void (receiver = add(stream));
      this.isStatic = false;
      this.#notify("plain");
    }
    this.readByEvents(accepted, add(accepted));
  }

  /** Starts reading a TLS socket whose handshake has just completed. */
  readTls(socket: TLSSocket, receiver: ByteReceiver): void {
    const buffer = this.#buffer();
    if (this.isTlsStatic && socket.readableLength === 0) {
      const receive = (length: number): void => receiver.receive(buffer, length);
      if (readTlsIntoStaticBuffer(socket, buffer, receive)) return;
      this.isTlsStatic = false;
      this.#notify("TLS");
    }
    this.readByEvents(socket, receiver);
  }

  readByEvents(stream: ByteStream, receiver: ByteReceiver): void {
    stream.on("data", (bytes: Buffer) => receiver.receive(bytes, bytes.length));
    stream.resume();
  }

  #notify(connections: string): void {
    const text = "this Node version does not allow static read buffers; reading by events";
    this.#logger.warn({ connections }, text);
  }
}
