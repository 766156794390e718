/** Reads the memory of a child process of this test, where Linux permits it. */
import { closeSync, openSync, readFileSync, readSync } from "node:fs";

/** Size of one read. Reads overlap, because a canary may span two of them. */
const PIECE_BYTES = 16 * 1024 * 1024;
const OVERLAP_BYTES = 256;

export function isMemoryReadable(pid: number): boolean {
  try {
    closeSync(openSync(`/proc/${pid}/mem`, "r"));
    return true;
  } catch {
    return false;
  }
}

/** Passes all writable memory to `visit` in chunks. Each chunk overwrites the previous one. */
export function forEachPiece(pid: number, visit: (piece: Buffer) => void): number {
  const memory = openSync(`/proc/${pid}/mem`, "r");
  const buffer = Buffer.allocUnsafeSlow(PIECE_BYTES);
  let readBytes = 0;
  try {
    for (const line of readFileSync(`/proc/${pid}/maps`, "utf8").split("\n")) {
      const region = /^(?<from>[0-9a-f]+)-(?<to>[0-9a-f]+) rw/.exec(line)?.groups;
      if (region === undefined) continue;
      const to = Number.parseInt(region["to"], 16);
      for (
        let at = Number.parseInt(region["from"], 16);
        at < to;
        at += PIECE_BYTES - OVERLAP_BYTES
      ) {
        const count = readOrNothing(memory, buffer, Math.min(PIECE_BYTES, to - at), at);
        readBytes += count;
        if (count > 0) visit(buffer.subarray(0, count));
      }
    }
  } finally {
    closeSync(memory);
  }
  return readBytes;
}

/** Regions that were unmapped meanwhile, or belong to the kernel, cannot be read. */
function readOrNothing(file: number, buffer: Buffer, length: number, position: number): number {
  try {
    return readSync(file, buffer, 0, length, position);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "EIO") return 0;
    throw error;
  }
}
