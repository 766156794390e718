/** Decides when the frames that are queued on links go to their sockets. */
import type { PeerClock } from "../ports.ts";
import type { PeerLink } from "./link.ts";

/** No commit waits for a standby node, so the entries for it are collected for this long and sent in one write. */
export const STANDBY_DELAY_MS = 10;
/** At this size, the fixed cost of a write is already amortised. */
export const STANDBY_BYTES_MAX: number = 64 * 1024;

type Flushable = Pick<PeerLink, "flush" | "queuedBytes">;

export class FlushSchedule {
  readonly #clock: PeerClock;
  readonly #soon: Flushable[] = [];
  readonly #later = new Set<Flushable>();
  #immediate: NodeJS.Immediate | null = null;
  #cancelTimer: (() => void) | null = null;

  constructor(clock: PeerClock) {
    this.#clock = clock;
  }

  /** The link is flushed by the next `flush`. */
  add(link: Flushable): void {
    if (!this.#soon.includes(link)) this.#soon.push(link);
    // The replica normally flushes after each pass of its loop. This covers sends from elsewhere.
    this.#immediate ??= setImmediate(this.#onImmediate);
  }

  /** The link is flushed within `STANDBY_DELAY_MS`. */
  addLater(link: Flushable): void {
    if (link.queuedBytes >= STANDBY_BYTES_MAX) return this.add(link);
    this.#later.add(link);
    this.#cancelTimer ??= this.#clock.after(STANDBY_DELAY_MS, () => this.flushAll());
  }

  flush(): void {
    if (this.#immediate !== null) {
      clearImmediate(this.#immediate);
      this.#immediate = null;
    }
    while (this.#soon.length > 0) this.#soon.shift()!.flush();
  }

  flushAll(): void {
    this.#cancelTimer?.();
    this.#cancelTimer = null;
    this.flush();
    for (const link of this.#later) link.flush();
    this.#later.clear();
  }

  readonly #onImmediate = (): void => {
    this.#immediate = null;
    this.flush();
  };
}
