/**
 * Begins only so many requests in a turn of the event loop; the others wait for the next, in their order. A query takes a hundred
 * times as long as a command: a thousand at once would keep other clients waiting, and heartbeats until another node is elected.
 */
import type { IncomingMessage, RequestListener, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { HTTP_LIMITS } from "./limits.ts";

type Request = readonly [IncomingMessage, ServerResponse];

export class RequestPace {
  readonly #answer: RequestListener;
  /** The oldest first. One of each connection at most, so that there are no more than connections. */
  readonly #waiting = new Map<Socket, Request>();
  /** Since a turn was last waited for, which is done only when there are enough. */
  #begunCount = 0;

  constructor(answer: RequestListener) {
    this.#answer = answer;
  }

  take(request: IncomingMessage, response: ServerResponse): void {
    const { socket, method } = request;
    const before = this.#waiting.get(socket);
    if (before !== undefined) this.#begin(socket, before);
    // Probes do not wait.
    if (method === "GET") this.#answer(request, response);
    else if (this.#hasRoom) this.#begin(socket, [request, response]);
    else this.#waiting.set(socket, [request, response]);
  }

  get #hasRoom(): boolean {
    return this.#begunCount < HTTP_LIMITS.requestsPerTurnMax;
  }

  #begin(socket: Socket, [request, response]: Request): void {
    this.#waiting.delete(socket);
    if (++this.#begunCount === HTTP_LIMITS.requestsPerTurnMax) setImmediate(() => this.#nextTurn());
    this.#answer(request, response);
  }

  #nextTurn(): void {
    this.#begunCount = 0;
    for (const [socket, waiting] of this.#waiting) {
      if (!this.#hasRoom) return;
      this.#begin(socket, waiting);
    }
  }
}
