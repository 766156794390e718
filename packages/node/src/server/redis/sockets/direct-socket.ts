/**
 * Writes replies directly to a socket's handle. Node's streams spend a request object, a state machine and a tick on learning that the
 * kernel accepted a small write immediately, which the handle reports on return. libuv queues any remainder either way.
 *
 * The handle is undocumented, so every feature is checked. If one is missing, the ordinary stream is used and a test fails. TLS has no such
 * path, because its handle never completes a write synchronously.
 */
import type { Socket } from "node:net";
import { getSystemErrorName } from "node:util";
import type { ByteStream } from "./byte-stream.ts";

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

/** Wraps a plaintext socket for direct writes, or returns it unchanged if this Node.js version lacks the internals. */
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
