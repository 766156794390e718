/** The base of RESP clients inside this process. The server treats them like clients on a socket, so all its checks apply. */
import { ReplyReader, type ReplyValue } from "../../../engine/resp/reply-reader.ts";
import type { HttpError } from "../http-error.ts";
import { InProcessStream } from "./inner-stream.ts";

export abstract class InProcessConnection {
  readonly stream: InProcessStream;
  /** Requests without a reply, oldest first. */
  protected readonly pending: PromiseWithResolvers<ReplyValue>[] = [];
  readonly #reader: ReplyReader;

  /** `lost` creates the error for requests that are pending when the connection closes. */
  constructor(replyBytesMax: number, lost: () => HttpError) {
    this.#reader = new ReplyReader(replyBytesMax, (reply) => {
      const request = this.pending.shift();
      request?.resolve(reply);
      this.onReply(reply, request !== undefined);
    });
    this.stream = new InProcessStream((bytes) => this.#reader.feed(bytes));
    this.stream.on("close", () => {
      for (const { reject } of this.pending.splice(0)) reject(lost());
    });
  }

  /** True once either side has closed the connection. */
  get isGone(): boolean {
    return this.stream.isClosed;
  }

  /** See ReplyReader. */
  limitReplies(replyBytesMax: number, stringBytesMax: number): void {
    this.#reader.limit(replyBytesMax, stringBytesMax);
  }

  protected send(bytes: Buffer): PromiseWithResolvers<ReplyValue> {
    const request = Promise.withResolvers<ReplyValue>();
    this.pending.push(request);
    this.stream.say(bytes);
    return request;
  }

  protected abstract onReply(reply: ReplyValue, wasRequested: boolean): void;
}
