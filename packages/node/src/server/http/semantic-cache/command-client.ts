/**
 * A client of Redis' protocol without a socket that many requests share: their commands are under way at once and are answered in
 * their order. What it may is checked by the server, as for any other client.
 */
import { encodeRequest } from "../../../engine/resp/multibulk.ts";
import type {
  WriteCondition,
  WriteConditions,
} from "../../../engine/state-machine/conditional-write.ts";
import { ReleasingMap } from "../../../engine/state-machine/releasing-map.ts";
import { InnerConnection } from "../console/inner-connection.ts";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import { HttpError } from "../http-error.ts";

/** Of one reply. The largest answer that is taken has less; who writes a larger one by hand gets it by hand. */
const REPLY_BYTES_MAX = 4 * 1024 * 1024;
const CLOSED = "the node has closed this connection; retry the request";
/** Of a read nothing is lost; a write may be done. */
const LOST: Readonly<Record<Use, readonly [status: number, text: string]>> = {
  reads: [503, "the node closed this connection before replying; retry the request"],
  writes: [504, "the node closed this connection before replying; the write may have been applied"],
};

/** What its commands do. */
export type Use = "reads" | "writes";

export class CommandClient extends InnerConnection {
  readonly #conditions = new ReleasingMap<string, WriteCondition>();
  #isLeaving = false;

  constructor(use: Use) {
    super(REPLY_BYTES_MAX, () => new HttpError(...LOST[use]));
  }

  /** Of the writes that are under way. */
  get conditions(): WriteConditions {
    return this.#conditions;
  }

  /** Strings are UTF-8. Rejects with an HttpError when there is no answer. */
  ask(words: readonly (string | Uint8Array)[]): Promise<ReplyValue> {
    if (this.isGone) return Promise.reject(new HttpError(503, CLOSED));
    return this.send(encodeRequest(words)).promise;
  }

  /**
   * The same for a write whose key nobody else writes, with a condition. Resolves to the reply of the write; "nil" when it was not
   * done.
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

  /** Closes it when it has answered what it was asked. */
  leave(): void {
    this.#isLeaving = true;
    if (this.pending.length === 0) this.stream.destroy();
  }

  protected onReply(): void {
    if (this.#isLeaving) this.leave();
  }
}
