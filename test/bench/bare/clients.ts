/** The client-facing side of a bare node (see node-main.ts). It counts requests instead of parsing them, and sends prebuilt replies. */
import { createServer } from "node:net";
import {
  directSocket,
  type ByteStream,
} from "../../../packages/node/src/server/redis/sockets/byte-stream.ts";
import { readIntoStaticBuffer } from "../../../packages/node/src/server/redis/sockets/client-reader.ts";
import { fullSettings } from "../settings.ts";
import { BlockedPops } from "./blocked-pops.ts";

const READ_BUFFER_BYTES = 256 * 1024;
const REPLIES_MAX = 64;
const STAR = 0x2a;
/** `*3` marks a SET, LPUSH or BLPOP. Any other request is treated as a GET. */
const WRITE_WORDS = 0x33;
const NAME_AT = "*3\r\n$5\r\n".length;
const KEY_LENGTH_AT = NAME_AT + "BLPOP\r\n".length;

/** The reply repeated 0 to `REPLIES_MAX` times, indexed by the count. */
const repeated = (reply: string): readonly Buffer[] =>
  Array.from({ length: REPLIES_MAX + 1 }, (_, count) => Buffer.from(reply.repeat(count)));
const OKS = repeated("+OK\r\n");
const VALUES = repeated(
  `$${fullSettings.valueBytes}\r\n${"x".repeat(fullSettings.valueBytes)}\r\n`,
);
const PUSHED = Buffer.from(":1\r\n");

const blockedPops = new BlockedPops();
const ignore = (): void => undefined;

/** A client and the number of replies that it is owed. */
export interface Waiting {
  readonly client: ByteStream;
  readonly count: number;
  /** The key of an LPUSH or BLPOP. */
  readonly key: string | null;
  readonly isBlockingPop: boolean;
}

export function answerWrites(waiting: readonly Waiting[]): void {
  for (const { client, count, key, isBlockingPop } of waiting) {
    if (key === null) client.write(OKS[count], ignore);
    else if (isBlockingPop) blockedPops.take(key, client);
    else {
      blockedPops.give(key);
      client.write(PUSHED, ignore);
    }
  }
}

/** `onWrites` gets a client's requests at the start of `bytes`, which are valid until it returns. */
export function serveClients(
  port: number,
  onWrites: (waiting: Waiting, bytes: Buffer, length: number) => void,
): void {
  const bytes = Buffer.allocUnsafe(READ_BUFFER_BYTES);
  let readers: Waiting[] = [];
  const replyToReads = (): void => {
    for (const { client, count } of readers) client.write(VALUES[count], ignore);
    readers = [];
  };
  const server = createServer({ noDelay: true, pauseOnConnect: true }, (accepted) => {
    const socket = readIntoStaticBuffer(accepted, bytes, (_, length) => {
      const initial = initialOf(bytes);
      const isBlockingPop = initial === "B";
      const key = isBlockingPop || initial === "L" ? keyOf(bytes) : null;
      const waiting = { client, count: countRequests(bytes, length), key, isBlockingPop };
      if (bytes[1] === WRITE_WORDS) onWrites(waiting, bytes, length);
      // Reply to all readers together, as Redis does, so that the load generator finds many replies per wake-up.
      else if (readers.push(waiting) === 1) setImmediate(replyToReads);
    });
    if (socket === null) throw new Error("this Node.js cannot read a socket into a static buffer");
    const client = directSocket(socket);
    socket.on("error", () => socket.destroy());
    socket.on("end", () => socket.end());
  });
  server.listen(port, "127.0.0.1");
}

/** The first letter of the command. */
function initialOf(request: Buffer): string {
  return String.fromCharCode(request[NAME_AT]);
}

/** The key of a BLPOP or LPUSH. */
function keyOf(request: Buffer): string {
  const start = request.indexOf("\n", KEY_LENGTH_AT) + 1;
  return request.toString("latin1", start, request.indexOf("\r", start));
}

/** The benchmark sends requests of equal length in one write, so only the first needs scanning. */
function countRequests(bytes: Buffer, length: number): number {
  let firstBytes = 1;
  while (firstBytes < length && bytes[firstBytes] !== STAR) firstBytes += 1;
  const count = length / firstBytes;
  if (!Number.isInteger(count) || count > REPLIES_MAX) {
    throw new Error(`${length} bytes are not up to ${REPLIES_MAX} requests of ${firstBytes}`);
  }
  return count;
}
