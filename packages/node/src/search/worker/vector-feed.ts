/** Sends an index's waiting vectors to its vector thread in time slices, for as long as the thread has room. */
import type { EventLoop } from "../../platform/os/event-loop.ts";
import type { VectorsThread } from "./vectors-thread.ts";

export interface FeedPorts {
  readonly thread: VectorsThread;
  readonly loop: EventLoop;
  readonly limits: { readonly sliceMs: number };
}

/** Adds vectors to the thread while `mayContinue` allows. Returns true if more are ready. */
type AddVectors = (mayContinue: () => boolean) => boolean;

export class VectorFeed {
  readonly #ports: FeedPorts;
  readonly #add: AddVectors;
  #isPlanned = false;

  constructor(ports: FeedPorts, add: AddVectors) {
    this.#ports = ports;
    this.#add = add;
  }

  plan(): void {
    if (this.#isPlanned) return;
    this.#isPlanned = true;
    this.#ports.loop.soon(() => {
      this.#isPlanned = false;
      this.work();
    });
  }

  /** Sends for this share of a time slice, and schedules the rest. */
  work(share = 1): void {
    const { thread, loop, limits } = this.#ports;
    const endsAtMs = loop.nowMs() + limits.sliceMs * share;
    const hasMore = this.#add(() => thread.hasRoom && loop.nowMs() < endsAtMs);
    thread.send();
    if (hasMore && thread.hasRoom) this.plan();
  }
}
