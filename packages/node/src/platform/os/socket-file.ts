/** Checks whether the path of a Unix socket is free, holds a stale socket or is in use. */
import { lstatSync, type Stats } from "node:fs";
import { connect } from "node:net";
import { once } from "node:events";

/** The size of sun_path without its terminator. A longer path would be truncated silently. */
const PATH_BYTES_MAX = 107;

export type SocketPathState =
  | "free"
  /** A stale socket, which may be removed. */
  | "left"
  | { readonly problem: string };

export async function socketPathState(path: string): Promise<SocketPathState> {
  if (Buffer.byteLength(path) > PATH_BYTES_MAX) {
    return { problem: `the path is longer than ${PATH_BYTES_MAX} bytes` };
  }
  let there: Stats;
  try {
    there = lstatSync(path);
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    return code === "ENOENT" ? "free" : { problem: message };
  }
  if (!there.isSocket()) return { problem: "a file that is not a socket has that name" };
  const code = await connectionProblem(path);
  if (code === null) return { problem: "another program listens there already" };
  if (code === "ENOENT") return "free";
  // Only a refused connection proves that there is no listener.
  return code === "ECONNREFUSED"
    ? "left"
    : { problem: `the listener on it cannot be identified (${code})` };
}

/** Returns the error code, or null if a listener accepts the connection. */
async function connectionProblem(path: string): Promise<string | null> {
  const socket = connect({ path });
  try {
    await once(socket, "connect");
    return null;
  } catch (error) {
    return (error as NodeJS.ErrnoException).code ?? (error as Error).message;
  } finally {
    socket.destroy();
  }
}
