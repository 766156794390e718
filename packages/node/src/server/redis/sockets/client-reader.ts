/** Reads from client sockets, into one shared buffer if this Node.js version allows it, and keeps the bytes that cannot be decoded yet. */
import { Socket, type BoundSocket, type Server } from "node:net";
import type { TLSSocket } from "node:tls";
import type { ByteStream } from "./byte-stream.ts";
import type { ServerLogger } from "../../../platform/logging/server-logger.ts";
import { readTlsIntoStaticBuffer } from "../../../platform/os/tls-static-read.ts";

/**
 * Bytes of one client that could not be decoded yet: the tail of an unfinished request, or everything behind a command
 * that has to wait.
 *
 *   | consumed | waiting to be decoded | room |
 *   0        start                    end    capacity
 *
 * An idle client holds no buffer. A few large buffers are kept for reuse, because V8 runs a full collection whenever buffers have grown by
 * 64 MB.
 */
export class InputBuffer {
  bytes: Buffer = EMPTY;
  start = 0;
  end = 0;

  get length(): number {
    return this.end - this.start;
  }

  /** Memory held, for CLIENT LIST. */
  get capacityBytes(): number {
    return this.bytes.length;
  }

  /**
   * Appends `buffer[from, to)`. `expectedBytes` is the minimum size of the unfinished request. The buffer grows towards it only in
   * proportion to the bytes actually received, so a declared length alone costs almost nothing.
   */
  append(buffer: Buffer, range: { from: number; to: number }, expectedBytes: number): void {
    const added = range.to - range.from;
    if (this.end + added > this.bytes.length) this.#makeRoom(added, expectedBytes);
    buffer.copy(this.bytes, this.end, range.from, range.to);
    this.end += added;
  }

  /** Forgets the bytes before `position`, an offset in `bytes`. */
  consumeTo(position: number): void {
    this.start = position;
    if (position !== this.end) return;
    // This is not part of `clear`, which may be called while the bytes are being decoded.
    const { length } = this.bytes;
    if (length > EXPECTED_BYTES_TRUSTED && length <= SPARE_BYTES_MAX) keepSpare(this.bytes);
    this.clear();
  }

  clear(): void {
    this.bytes = EMPTY;
    this.start = 0;
    this.end = 0;
  }

  #makeRoom(added: number, expectedBytes: number): void {
    const length = this.length;
    const needed = length + added;
    if (needed <= this.bytes.length && this.start >= this.bytes.length / 2) {
      this.bytes.copy(this.bytes, 0, this.start, this.end);
    } else {
      const next = takeBuffer(grownSize(length, needed, expectedBytes), expectedBytes);
      this.bytes.copy(next, 0, this.start, this.end);
      this.bytes = next;
    }
    this.start = 0;
    this.end = length;
  }
}

/**
 * The new buffer size: double what is needed, up to the expected size, or the expected size at once if that is small.
 * The expected size covers only the current argument, so the buffer also grows by at least half, or every read would
 * copy all its contents.
 */
function grownSize(keptBytes: number, neededBytes: number, expectedBytes: number): number {
  const trusted = Math.min(expectedBytes, Math.max(neededBytes * 2, EXPECTED_BYTES_TRUSTED));
  return Math.max(neededBytes, trusted, Math.ceil(keptBytes * 1.5), CAPACITY_BYTES_MIN);
}

/**
 * A spare buffer of up to twice the size, or else a new one. A request that has proven to be large may take a spare buffer for all that
 * it has announced, which allocates nothing and saves the copies of growing.
 */
function takeBuffer(sizeBytes: number, expectedBytes: number): Buffer {
  if (sizeBytes > EXPECTED_BYTES_TRUSTED) {
    const spare = takeSpare(Math.max(sizeBytes, expectedBytes)) ?? takeSpare(sizeBytes);
    if (spare !== null) return spare;
  }
  return Buffer.allocUnsafe(sizeBytes);
}

function takeSpare(sizeBytes: number): Buffer | null {
  const at = spares.findLastIndex(({ length }) => length >= sizeBytes && length <= 2 * sizeBytes);
  return at < 0 ? null : spares.splice(at, 1)[0];
}

function keepSpare(buffer: Buffer): void {
  if (spares.push(buffer) > SPARE_BUFFERS_MAX) spares.shift();
}

const EMPTY: Buffer = Buffer.alloc(0);
export const SPARE_BYTES_MAX: number = 2 * 1024 * 1024;
export const SPARE_BUFFERS_MAX = 4;
/** Oldest first. */
const spares: Buffer[] = [];
const CAPACITY_BYTES_MIN = 512;
/** Up to this size, memory is allocated for a declared length before the bytes arrive. */
const EXPECTED_BYTES_TRUSTED = 32 * 1024;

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
