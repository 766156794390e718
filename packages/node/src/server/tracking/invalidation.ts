/** What a client that caches is told: these keys have changed, or (null) all have. Made once for all who are told. */
import { encodeReply } from "../../engine/resp/encoded-reply.ts";
import type { Reply } from "../../engine/resp/reply.ts";

/** Where clients of RESP2 hear of it, on the connection that they redirect to. */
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

/** In RESP3, when the client that is told in one's place is gone. */
export function redirectionBroken(clientId: number): Buffer {
  return encodeReply(3, (reply) => {
    reply.push(2);
    reply.bulkText("tracking-redir-broken");
    reply.integer(clientId);
  });
}
