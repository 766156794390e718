/** Does the work of the thread with the vectors in this one, a turn of the event loop later. */
import { EventEmitter } from "node:events";
import type { Worker } from "node:worker_threads";
import type { VectorRequest } from "../../../src/search/worker/vector-messages.ts";
import { VectorSpaces } from "../../../src/search/worker/vector-spaces.ts";

export class LocalVectors extends EventEmitter {
  readonly spaces: VectorSpaces = new VectorSpaces();
  /** Requests wait for as long as it is on. */
  isHeld = false;
  /** How many have come. */
  requests = 0;
  /** Of those, searches. */
  searches = 0;
  #held: VectorRequest[] = [];

  /** Requests have come that are held. */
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
