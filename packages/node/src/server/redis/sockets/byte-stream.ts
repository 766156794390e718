/** The part of a socket that a connection needs. The simulator supplies its own implementation. */
export interface ByteStream {
  /** The bytes that were written but not yet accepted by the other side. */
  readonly writableLength: number;
  on(event: "data", listener: (bytes: Buffer) => void): unknown;
  /** `end` means that the client closed its side, and `close` that both sides are closed. */
  on(event: "end" | "close", listener: () => void): unknown;
  on(event: "error", listener: (error: Error) => void): unknown;
  /** Calls `done` when the bytes were accepted or the write failed. */
  write(bytes: Uint8Array, done: (error?: Error | null) => void): unknown;
  /** Closes this side after the pending writes. */
  end(): unknown;
  /** False: the kernel may hold a small write back until the one before it is acknowledged (Nagle's algorithm). */
  setNoDelay?(noDelay: boolean): unknown;
  destroy(): unknown;
  pause(): unknown;
  resume(): unknown;
}
