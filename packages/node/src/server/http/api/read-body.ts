/** Reads a request body in memory bounded by its length, however many chunks the client splits it into. */
import type { IncomingMessage } from "node:http";
import { HttpError } from "../http-error.ts";

/** This many chunks are joined, because each costs over 100 bytes even if it holds only one. */
const LOOSE_PARTS_MAX = 256;

/** Resolves to null if the client disconnects. Rejects with an HttpError as soon as the body is known to be too long. */
export function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer | null> {
  return new Promise((resolve, reject) => {
    if (request.destroyed) return resolve(null);
    if (Number(request.headers["content-length"]) > bytesMax) return reject(tooLong(bytesMax));
    // Fast path: most bodies arrive with their headers. The stream ends only if `read` asks for more than it holds.
    if (request.complete && request.readableLength > 0 && request.readableLength <= bytesMax) {
      return resolve(request.read(bytesMax + 1) as Buffer);
    }
    const parts: Buffer[] = [];
    let joinedCount = 0;
    let sizeBytes = 0;
    const take = (part: Buffer): void => {
      sizeBytes += part.length;
      if (sizeBytes > bytesMax) {
        request.off("data", take);
        parts.length = 0;
        reject(tooLong(bytesMax));
      } else if (parts.push(part) - joinedCount === LOOSE_PARTS_MAX) {
        parts.push(Buffer.concat(parts.splice(joinedCount++)));
      }
    };
    request.on("data", take);
    request.on("end", () => resolve(parts.length === 1 ? parts[0] : Buffer.concat(parts)));
    request.on("close", () => resolve(null));
  });
}

function tooLong(bytesMax: number): HttpError {
  return new HttpError(413, `the body has more than ${bytesMax} bytes`);
}
