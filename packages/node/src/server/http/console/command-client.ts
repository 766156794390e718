/** An in-process RESP client that many HTTP requests share. Their commands are pipelined. */
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import type {
  WriteCondition,
  WriteConditions,
} from "../../../engine/state-machine/conditional-write.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import { InProcessConnection } from "./inner-connection.ts";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import { HttpError } from "../http-error.ts";

/** Larger than any entry that the API accepts. A larger hand-written value counts as a miss. */
const REPLY_BYTES_MAX = 4 * 1024 * 1024;
const CLOSED = "the node has closed this connection; retry the request";
/** A lost read can be retried, whereas a lost write may have been applied. */
const LOST: Readonly<Record<Use, readonly [status: number, text: string]>> = {
  reads: [503, "the node closed this connection before replying; retry the request"],
  writes: [504, "the node closed this connection before replying; the write may have been applied"],
};

/** The kind of commands that a client runs. */
export type Use = "reads" | "writes";

export class CommandClient extends InProcessConnection {
  readonly #conditions = new ReleasingMap<string, WriteCondition>();
  #isLeaving = false;

  constructor(use: Use) {
    super(REPLY_BYTES_MAX, () => new HttpError(...LOST[use]));
  }

  /** The conditions of the pending writes. */
  get conditions(): WriteConditions {
    return this.#conditions;
  }

  /** Strings are sent as UTF-8. Rejects with an HttpError if the connection closes. */
  ask(words: readonly (string | Uint8Array)[]): Promise<ReplyValue> {
    if (this.isGone) return Promise.reject(new HttpError(503, CLOSED));
    return this.send(encodeRequest(words)).promise;
  }

  /**
   * Runs a conditional write to a key that no other request writes. Resolves to its reply, or to "nil" if the condition
   * failed.
   */
  async askIf(
    condition: WriteCondition,
    words: readonly [command: string, key: string, ...(string | Uint8Array)[]],
  ): Promise<ReplyValue> {
    const [, key] = words;
    this.#conditions.set(key, condition);
    try {
      const reply = await this.ask(words);
      return reply.kind === "list" ? reply.items.at(-1)! : reply;
    } finally {
      this.#conditions.delete(key);
    }
  }

  /** Closes the client once all pending requests have their replies. */
  leave(): void {
    this.#isLeaving = true;
    if (this.pending.length === 0) this.stream.destroy();
  }

  protected onReply(): void {
    if (this.#isLeaving) this.leave();
  }
}
