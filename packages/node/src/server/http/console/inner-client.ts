/**
 * A client of Redis' protocol without a socket: what it says goes into the server as if it had come over the network, so that
 * every rule for clients holds for it. One request at a time.
 */
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import { HttpError } from "../http-error.ts";
import { InnerConnection } from "./inner-connection.ts";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";

/** Of one reply. */
const SHOWN_BYTES_MAX: number = 256 * 1024;
/** Longer than any write waits for its outcome. WAIT may take longer: its answer is not shown then. */
export const COMMAND_TIMEOUT_MS = 30_000;

const GONE = "the node has closed this connection: log in again";

export class InnerClient extends InnerConnection {
  readonly #onUnasked: (reply: ReplyValue) => void;

  /** `onUnasked`: what the server says by itself. */
  constructor(onUnasked: (reply: ReplyValue) => void) {
    super(SHOWN_BYTES_MAX, () => new HttpError(401, GONE));
    this.#onUnasked = onUnasked;
  }

  /** @throws HttpError */
  async ask(words: readonly Buffer[]): Promise<ReplyValue> {
    if (this.isGone) throw new HttpError(401, GONE);
    if (this.pending.length > 0) {
      throw new HttpError(409, "the previous command is still running; log out to abandon it");
    }
    const request = encodeRequest(words);
    const { promise, reject } = this.send(request);
    const timer = setTimeout(() => {
      const seconds = COMMAND_TIMEOUT_MS / 1000;
      reject(new HttpError(504, `no reply within ${seconds} s; the command may still be executed`));
    }, COMMAND_TIMEOUT_MS);
    try {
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

  protected onReply(reply: ReplyValue, wasRequested: boolean): void {
    if (!wasRequested) this.#onUnasked(reply);
  }
}
