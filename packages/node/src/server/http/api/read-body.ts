/** The body of a request, in memory that its length bounds: in how many parts it comes is up to who sends it. */
import type { IncomingMessage } from "node:http";
import { HttpError } from "../http-error.ts";

/** So many are made one. Each takes a hundred bytes and more, also when it has a single one. */
const LOOSE_PARTS_MAX = 256;

/** Null: the client has gone before its end. Rejects with HttpError as soon as it is known to be too long. */
export function readBody(request: IncomingMessage, bytesMax: number): Promise<Buffer | null> {
  return new Promise((resolve, reject) => {
    if (request.destroyed) return resolve(null);
    if (Number(request.headers["content-length"]) > bytesMax) return reject(tooLong(bytesMax));
    // Most have come with their head. The stream ends only when it is asked for more than it has.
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
