/** What has the name of a Unix socket already: nothing, a socket that was left behind, or something in the way. */
import { lstatSync, type Stats } from "node:fs";
import { connect } from "node:net";
import { describeHolder, socketHolder } from "./port-holder.ts";

/** Bytes of a path that the kernel takes (sun_path without its end); a longer one would be cut off silently. */
const PATH_BYTES_MAX = 107;

export type SocketPlace =
  | "free"
  /** Nobody listens there: the file may be removed. */
  | "left"
  /** In words for a person. */
  | { readonly problem: string };

export async function socketPlace(path: string): Promise<SocketPlace> {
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
  if (code === null)
    return { problem: `${describeHolder(socketHolder(path))} listens there already` };
  if (code === "ENOENT") return "free";
  // Anything but a refusal leaves open whether somebody listens.
  return code === "ECONNREFUSED"
    ? "left"
    : { problem: `the listener on it cannot be identified (${code})` };
}

/** Null when somebody listens there, else the error's code. */
function connectionProblem(path: string): Promise<string | null> {
  return new Promise((resolve) => {
    const socket = connect({ path });
    socket.once("connect", () => {
      socket.destroy();
      resolve(null);
    });
    socket.once("error", (error: NodeJS.ErrnoException) => resolve(error.code ?? error.message));
  });
}
