/** An invalidation message for some keys, or for all (null). It is encoded once for all its receivers. */
import { encodeReply } from "../../engine/resp/encoded-reply.ts";
import type { Reply } from "../../engine/resp/reply.ts";

/** RESP2 clients receive invalidations on this channel, on the connection that they redirect to. */
const CHANNEL = "__redis__:invalidate";

export class Invalidation {
  readonly #keys: readonly string[] | null;
  #push: Buffer | null = null;
  #message: Buffer | null = null;

  constructor(keys: readonly string[] | null) {
    this.#keys = keys;
  }

  /** For RESP3. */
  get push(): Buffer {
    return (this.#push ??= encodeReply(3, (reply) => {
      reply.push(2);
      reply.bulkText("invalidate");
      this.#writeKeys(reply);
    }));
  }

  /** For a subscriber in RESP2. */
  get message(): Buffer {
    return (this.#message ??= encodeReply(2, (reply) => {
      reply.array(3);
      reply.bulkText("message");
      reply.bulkText(CHANNEL);
      this.#writeKeys(reply);
    }));
  }

  #writeKeys(reply: Reply): void {
    if (this.#keys === null) return reply.nullBulk();
    reply.array(this.#keys.length);
    for (const key of this.#keys) reply.bulk(Buffer.from(key, "latin1"));
  }
}

/** The RESP3 notice that a client's redirect target is gone. */
export function redirectionBroken(clientId: number): Buffer {
  return encodeReply(3, (reply) => {
    reply.push(2);
    reply.bulkText("tracking-redir-broken");
    reply.integer(clientId);
  });
}
