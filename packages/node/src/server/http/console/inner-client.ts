/**
 * A client of Redis' protocol without a socket: what it says goes into the server as if it had come over the network, so that
 * every rule for clients holds for it. One request at a time.
 */
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import { HttpError } from "../http-error.ts";
import { InnerStream } from "./inner-stream.ts";
import { ReplyReader, type ReplyValue } from "../../../engine/resp/reply-reader.ts";

/** Of one reply. */
export const SHOWN_BYTES_MAX: number = 256 * 1024;
/** Longer than any write waits for its outcome. WAIT may take longer: its answer is not shown then. */
export const COMMAND_TIMEOUT_MS = 30_000;

interface Request {
  readonly resolve: (reply: ReplyValue) => void;
  readonly reject: (error: Error) => void;
}

const GONE = "the node has closed this connection: log in again";

export class InnerClient {
  readonly stream: InnerStream;
  #request: Request | null = null;

  /** `onUnasked`: what the server says by itself. */
  constructor(onUnasked: (reply: ReplyValue) => void) {
    const reader = new ReplyReader(SHOWN_BYTES_MAX, (reply) => {
      const request = this.#request;
      this.#request = null;
      if (request === null) onUnasked(reply);
      else request.resolve(reply);
    });
    this.stream = new InnerStream((bytes) => reader.feed(bytes));
    this.stream.on("close", () => {
      this.#request?.reject(new HttpError(401, GONE));
    });
  }

  /** The node has closed it, or we have. */
  get isGone(): boolean {
    return this.stream.isClosed;
  }

  /** @throws HttpError */
  async ask(words: readonly Buffer[]): Promise<ReplyValue> {
    if (this.isGone) throw new HttpError(401, GONE);
    if (this.#request !== null) {
      throw new HttpError(409, "the previous command is still running; log out to abandon it");
    }
    const { promise, resolve, reject } = Promise.withResolvers<ReplyValue>();
    this.#request = { resolve, reject };
    const timer = setTimeout(() => {
      const seconds = COMMAND_TIMEOUT_MS / 1000;
      reject(new HttpError(504, `no reply within ${seconds} s; the command may still be executed`));
    }, COMMAND_TIMEOUT_MS);
    const request = encodeRequest(words);
    try {
      this.stream.say(request);
      return await promise;
    } finally {
      // There may have been a password in it.
      request.fill(0);
      clearTimeout(timer);
    }
  }

  /** A sign of life: who only watches is not idle. */
  touch(): void {
    if (!this.isGone) this.stream.say(Buffer.alloc(0));
  }

  /** As when a socket breaks. */
  close(): void {
    this.stream.destroy();
  }
}
