/** Runs the vector worker's code in this thread, one event loop iteration later. */
import { EventEmitter } from "node:events";
import type { Worker } from "node:worker_threads";
import type { VectorRequest } from "../../../src/search/worker/vector-messages.ts";
import { VectorSpaces } from "../../../src/search/worker/vector-spaces.ts";

export class LocalVectors extends EventEmitter {
  readonly spaces: VectorSpaces = new VectorSpaces();
  /** While this is set, requests are queued instead of being handled. */
  isHeld = false;
  /** Number of requests received. */
  requests = 0;
  /** Number of search requests received. */
  searches = 0;
  #held: VectorRequest[] = [];

  /** Whether any request is queued. */
  get isAsked(): boolean {
    return this.#held.length > 0;
  }

  postMessage(request: VectorRequest): void {
    this.requests++;
    if (request.kind === "search") this.searches++;
    this.#held.push(structuredClone(request));
    setImmediate(() => this.answer());
  }

  answer(): void {
    if (this.isHeld) return;
    for (const request of this.#held.splice(0)) this.emit("message", this.spaces.handle(request));
  }

  unref(): void {}

  terminate(): Promise<number> {
    return Promise.resolve(0);
  }

  get worker(): Worker {
    return this as unknown as Worker;
  }
}
