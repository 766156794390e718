/** The socket of a client as its connection sees it, and the two special ways of writing to it. */
import type { Socket } from "node:net";
import { getSystemErrorName } from "node:util";

type Done = (error?: Error | null) => void;

/** A write that libuv completes asynchronously. */
interface WriteRequest {
  /** A negative status is a system error. */
  oncomplete?: (status: number) => void;
  /** Keeps the bytes alive while libuv reads them. */
  buffer?: Uint8Array;
}

interface Handle {
  readonly writeQueueSize?: number;
  /** For a TLS handle, the underlying TCP handle. */
  readonly _parent?: Handle | null;
  /** Returns 0 or a negative system error. The request is used only if the kernel did not accept everything immediately. */
  writeBuffer(request: WriteRequest, bytes: Uint8Array): number;
}

interface Internals {
  readonly Request: new () => WriteRequest;
  /**
   * Whether the last write on any handle is still using its request. An empty queue does not prove otherwise: libuv retries once before
   * returning, and a write that completes then keeps its request until its callback.
   */
  usesRequest(): boolean;
}

/**
 * Writes replies directly to a socket's handle. Node's streams spend a request object, a state machine and a tick on learning that the
 * kernel accepted a small write immediately, which the handle reports on return. libuv queues any remainder either way.
 *
 * The handle is undocumented, so every feature is checked. If one is missing, the ordinary stream is used and a test fails. TLS has no such
 * path, because its handle never completes a write synchronously.
 * Wraps a plaintext socket for direct writes, or returns it unchanged if this Node.js version lacks the internals.
 */
export function directSocket(socket: Socket): ByteStream {
  const handle = handleOf(socket);
  const internals = nodeInternals();
  return handle === null || internals === null
    ? socket
    : new DirectSocket(socket, handle, internals);
}

/**
 * The bytes that the kernel has not accepted yet, also under TLS. Without a handle it falls back to `writableLength`, which counts each
 * write in full until it completes.
 */
export function unsentBytesOf(stream: ByteStream): number {
  const socket = stream instanceof DirectSocket ? stream.socket : stream;
  const handle = handleOf(socket);
  return (handle?._parent ?? handle)?.writeQueueSize ?? stream.writableLength;
}

class DirectSocket implements ByteStream {
  readonly socket: Socket;
  readonly #handle: Handle;
  readonly #internals: Internals;
  /** Reused for as long as the kernel accepts every write immediately. */
  #request: WriteRequest;
  /** The size of the incomplete direct write, if any. */
  #waitingBytes = 0;

  constructor(socket: Socket, handle: Handle, internals: Internals) {
    this.socket = socket;
    this.#handle = handle;
    this.#internals = internals;
    this.#request = new internals.Request();
  }

  get writableLength(): number {
    return this.#waitingBytes + this.socket.writableLength;
  }

  on(event: "data" | "end" | "close" | "error", listener: (value: never) => void): this {
    this.socket.on(event, listener as () => void);
    return this;
  }

  write(bytes: Uint8Array, done: Done): void {
    const socket = this.socket;
    // The ordinary stream keeps the order behind pending writes, and reports the right error for a socket that is no longer writable.
    if (this.#waitingBytes > 0 || socket.writableLength > 0 || !socket.writable) {
      socket.write(bytes, done);
      return;
    }
    const request = this.#request;
    const status = this.#handle.writeBuffer(request, bytes);
    if (status < 0) this.#fail(status, done);
    else if (this.#internals.usesRequest()) this.#waitFor(request, bytes, done);
    else done();
  }

  #waitFor(request: WriteRequest, bytes: Uint8Array, done: Done): void {
    this.#waitingBytes = bytes.length;
    this.#request = new this.#internals.Request();
    request.buffer = bytes;
    request.oncomplete = (status) => {
      this.#waitingBytes = 0;
      if (status < 0) this.#fail(status, done);
      else done();
    };
  }

  #fail(status: number, done: Done): void {
    const code = getSystemErrorName(status);
    const error = Object.assign(new Error(`write ${code}`), { code });
    this.socket.destroy(error);
    done(error);
  }

  end(): void {
    // libuv shuts the socket down after its pending writes.
    this.socket.end();
  }

  setNoDelay(noDelay: boolean): void {
    this.socket.setNoDelay(noDelay);
  }

  destroy(): void {
    this.socket.destroy();
  }

  pause(): void {
    this.socket.pause();
  }

  resume(): void {
    this.socket.resume();
  }
}

function handleOf(socket: ByteStream): Handle | null {
  const handle = (socket as unknown as { readonly _handle?: Partial<Handle> | null })._handle;
  return typeof handle?.writeBuffer === "function" ? (handle as Handle) : null;
}

/** Undefined until the first lookup. */
let found: Internals | null | undefined;

function nodeInternals(): Internals | null {
  if (found === undefined) found = findInternals();
  return found;
}

function findInternals(): Internals | null {
  const node = process as { readonly binding?: (name: string) => Record<string, unknown> };
  if (typeof node.binding !== "function") return null;
  try {
    const { WriteWrap, streamBaseState, kLastWriteWasAsync } = node.binding("stream_wrap");
    if (typeof WriteWrap !== "function" || typeof kLastWriteWasAsync !== "number") return null;
    if (!ArrayBuffer.isView(streamBaseState)) return null;
    const state = streamBaseState as Int32Array;
    return {
      Request: WriteWrap as Internals["Request"],
      usesRequest: () => state[kLastWriteWasAsync] !== 0,
    };
  } catch {
    // The binding is unavailable under Node's permission model, and in any version that removes it.
    return null;
  }
}

/** The part of a socket that a connection needs. The simulator supplies its own implementation. */
export interface ByteStream {
  /** The bytes that were written but not yet accepted by the other side. */
  readonly writableLength: number;
  on(event: "data", listener: (bytes: Buffer) => void): unknown;
  /** `end` means that the client closed its side, and `close` that both sides are closed. */
  on(event: "end" | "close", listener: () => void): unknown;
  on(event: "error", listener: (error: Error) => void): unknown;
  /** Calls `done` when the bytes were accepted or the write failed. */
  write(bytes: Uint8Array, done: Done): unknown;
  /** Closes this side after the pending writes. */
  end(): unknown;
  /** False: the kernel may hold a small write back until the one before it is acknowledged (Nagle's algorithm). */
  setNoDelay?(noDelay: boolean): unknown;
  destroy(): unknown;
  pause(): unknown;
  resume(): unknown;
}

/**
 * Sends the last write of a connection. A client that sees its reply before the FIN would send its next request in vain, so both should
 * arrive in one segment. Node has neither `TCP_CORK` nor `MSG_MORE`, but Nagle's algorithm holds the last byte until the earlier ones are
 * acknowledged, and the FIN then carries it. The socket must be closed within a round trip plus the 40 ms of a busy client's delayed ACK.
 */
export function writeLast(stream: ByteStream, bytes: Uint8Array, done: Done): void {
  if (stream.setNoDelay === undefined) return void stream.write(bytes, done);
  // A Socket forwards only changes of this option, and one that wraps another's handle does not know that it is set.
  stream.setNoDelay(true);
  // If this write fails, so does the next one, which reports the error.
  stream.write(bytes.subarray(0, -1), () => undefined);
  stream.setNoDelay(false);
  stream.write(bytes.subarray(-1), done);
}
