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

/**
 * Sends the last write of a connection. A client that sees its reply before the FIN would send its next request in vain, so both should
 * arrive in one segment. Node has neither `TCP_CORK` nor `MSG_MORE`, but Nagle's algorithm holds the last byte until the earlier ones are
 * acknowledged, and the FIN then carries it. The socket must be closed within a round trip plus the 40 ms of a busy client's delayed ACK.
 */
export function writeLast(
  stream: ByteStream,
  bytes: Uint8Array,
  done: (error?: Error | null) => void,
): void {
  if (stream.setNoDelay === undefined) {
    stream.write(bytes, done);
    return;
  }
  // A Socket forwards only changes of this option, and one that wraps another's handle does not know that it is set.
  stream.setNoDelay(true);
  // If this write fails, so does the next one, which reports the error.
  stream.write(bytes.subarray(0, -1), () => undefined);
  stream.setNoDelay(false);
  stream.write(bytes.subarray(-1), done);
}
