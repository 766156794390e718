/**
 * Reads TLS connections into a reused buffer, as server/redis/sockets/client-reader.ts does for plain ones. This avoids
 * allocating a buffer and a stream chunk per read.
 * Outgoing sockets have the `onread` option for this, but accepted TLS sockets ignore it, so this file sets the
 * option's undocumented fields directly. If one is missing, the function returns false and the caller falls back to
 * "data" events. A test detects that case.
 */
import type { TLSSocket } from "node:tls";

type Fields = Record<symbol, unknown>;
type Handle = Partial<Record<"useUserBuffer", (buffer: Buffer) => void>>;

/**
 * Call after the handshake and while `readableLength` is 0, because buffered data is delivered only through events.
 * `onBytes` receives the number of bytes at the start of `buffer`.
 */
export function readTlsIntoStaticBuffer(
  socket: TLSSocket,
  buffer: Buffer,
  onBytes: (length: number) => void,
): boolean {
  const bufferField = emptyField(socket, "kBuffer");
  const callbackField = emptyField(socket, "kBufferCb");
  const handle = (socket as unknown as { readonly _handle?: Handle | null })._handle;
  if (bufferField === null || callbackField === null) return false;
  if (typeof handle?.useUserBuffer !== "function") return false;
  const fields = socket as unknown as Fields;
  fields[bufferField] = buffer;
  fields[callbackField] = (length: number): boolean => {
    onBytes(length);
    return true;
  };
  handle.useUserBuffer(buffer);
  return true;
}

/** The socket's own symbol with that name, if it exists and its value is null. */
function emptyField(socket: TLSSocket, name: string): symbol | null {
  const field = Object.getOwnPropertySymbols(socket).find((each) => each.description === name);
  return field !== undefined && (socket as unknown as Fields)[field] === null ? field : null;
}
