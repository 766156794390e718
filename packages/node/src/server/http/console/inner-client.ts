/** The in-process RESP client of a console session. It runs one command at a time. */
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import { HttpError } from "../http-error.ts";
import { InProcessConnection } from "./inner-connection.ts";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";

/** Longer replies are truncated. */
const SHOWN_BYTES_MAX: number = 256 * 1024;
/** Longer than any write's timeout. WAIT may take longer, and its reply is then dropped. */
export const COMMAND_TIMEOUT_MS = 30_000;

const GONE = "the node has closed this connection";

export class ConsoleClient extends InProcessConnection {
  readonly #onUnasked: (reply: ReplyValue) => void;

  /** `onUnasked` receives replies that belong to no request. `lostStatus` is that of a request which gets no reply. */
  constructor(onUnasked: (reply: ReplyValue) => void, lostStatus = 401) {
    super(SHOWN_BYTES_MAX, () => new HttpError(lostStatus, GONE));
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
      // The request may contain a password.
      request.fill(0);
      clearTimeout(timer);
    }
  }

  /** Resets the idle timeout, so that a session that only polls stays connected. */
  touch(): void {
    if (!this.isGone) this.stream.say(Buffer.alloc(0));
  }

  /** Closes abruptly, like a broken socket. */
  close(): void {
    this.stream.destroy();
  }

  protected onReply(reply: ReplyValue, wasRequested: boolean): void {
    if (!wasRequested) this.#onUnasked(reply);
  }
}
