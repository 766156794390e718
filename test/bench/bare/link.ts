/**
 * Frames between two bare nodes (see node-main.ts). A frame is a kind and a number. For a batch, the number is the length of the
 * bytes that follow.
 */
import type { TLSSocket } from "node:tls";
import { readTlsIntoStaticBuffer } from "../../../packages/node/src/platform/os/tls-static-read.ts";

export const Frame = {
  batch: 0,
  /** A batch that originated at the receiving follower. */
  ownBatch: 1,
  /** The number of batches on the sender's disk. */
  durable: 2,
  committed: 3,
} as const;

const HEADER_BYTES = 5;
/** The buffer's size, which is far more than the benchmark ever has in flight. */
const BUFFER_BYTES = 4 * 1024 * 1024;
const READ_BYTES = 64 * 1024;

export interface FrameListener {
  /** `bytes` are valid only until this callback returns. */
  batch(bytes: Buffer, isOwn: boolean): void;
  count(kind: number, count: number): void;
}

export class Link {
  readonly #socket: TLSSocket;
  readonly #listener: FrameListener;
  readonly #input = Buffer.allocUnsafe(BUFFER_BYTES);
  readonly #output = Buffer.allocUnsafe(BUFFER_BYTES);
  #inputBytes = 0;
  #outputBytes = 0;

  constructor(socket: TLSSocket, listener: FrameListener) {
    this.#socket = socket;
    this.#listener = listener;
    socket.setNoDelay();
    const read = Buffer.allocUnsafe(READ_BYTES);
    const onBytes = (length: number): void => {
      this.#inputBytes += read.copy(this.#input, this.#inputBytes, 0, length);
      this.#takeFrames();
    };
    if (!readTlsIntoStaticBuffer(socket, read, onBytes)) {
      throw new Error("this Node.js cannot read a socket into a static buffer");
    }
    socket.resume();
  }

  addCount(kind: number, count: number): void {
    this.#output[this.#outputBytes] = kind;
    this.#outputBytes = this.#output.writeUInt32LE(count, this.#outputBytes + 1);
  }

  addBatch(bytes: Buffer, isOwn: boolean): void {
    this.addCount(isOwn ? Frame.ownBatch : Frame.batch, bytes.length);
    this.#output.set(bytes, this.#outputBytes);
    this.#outputBytes += bytes.length;
  }

  flush(): void {
    if (this.#outputBytes === 0) return;
    this.#socket.write(Buffer.from(this.#output.subarray(0, this.#outputBytes)));
    this.#outputBytes = 0;
  }

  #takeFrames(): void {
    const input = this.#input;
    let at = 0;
    while (at + HEADER_BYTES <= this.#inputBytes) {
      const kind = input[at];
      const number = input.readUInt32LE(at + 1);
      const isBatch = kind <= Frame.ownBatch;
      const end = at + HEADER_BYTES + (isBatch ? number : 0);
      if (end > this.#inputBytes) break;
      if (isBatch) this.#listener.batch(input.subarray(end - number, end), kind === Frame.ownBatch);
      else this.#listener.count(kind, number);
      at = end;
    }
    if (at > 0) input.copyWithin(0, at, this.#inputBytes);
    this.#inputBytes -= at;
  }
}
