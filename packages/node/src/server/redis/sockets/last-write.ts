/**
 * The write behind which a connection ends. A client that has its reply before it sees the end sends its next request in vain, so both
 * should arrive in one segment. Node has neither `TCP_CORK` nor `MSG_MORE`, but Nagle's algorithm keeps a last byte until the bytes before
 * it are acknowledged, and the end takes it along. That leaves a round trip to close the socket, and the 40 ms by which the kernel of
 * a busy client delays its acknowledgement.
 */
import type { ByteStream } from "./byte-stream.ts";

export function writeLast(
  stream: ByteStream,
  bytes: Uint8Array,
  done: (error?: Error | null) => void,
): void {
  if (stream.setNoDelay === undefined) {
    stream.write(bytes, done);
    return;
  }
  // A socket passes only changes on, and one that was made around the handle of another does not know that this is set.
  stream.setNoDelay(true);
  // If this fails, so does the next.
  stream.write(bytes.subarray(0, -1), () => undefined);
  stream.setNoDelay(false);
  stream.write(bytes.subarray(-1), done);
}
