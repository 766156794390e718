/** The latency spikes that LATENCY reports, by event. The number of events is bounded, because the node chooses their names. */

export interface LatencySample {
  readonly atSeconds: number;
  readonly milliseconds: number;
}

/** A kind of delay that has exceeded `latency-monitor-threshold`. */
export interface LatencyEvent {
  readonly name: string;
  /** The worst delay of each second that had one, oldest first. */
  readonly samples: readonly LatencySample[];
  readonly worstMilliseconds: number;
}

/** The samples kept per event, as in Redis. There is at most one per second. */
const SAMPLES_MAX = 160;

interface Event {
  samples: LatencySample[];
  worstMilliseconds: number;
}

export class LatencyEvents {
  readonly #nowMs: () => number;
  readonly #events = new Map<string, Event>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  add(name: string, tookMs: number): void {
    const milliseconds = Math.floor(tookMs);
    const atSeconds = Math.floor(this.#nowMs() / 1000);
    const event = this.#events.get(name) ?? { samples: [], worstMilliseconds: 0 };
    this.#events.set(name, event);
    event.worstMilliseconds = Math.max(event.worstMilliseconds, milliseconds);
    const last = event.samples.at(-1);
    if (last?.atSeconds !== atSeconds) {
      event.samples = [...event.samples.slice(1 - SAMPLES_MAX), { atSeconds, milliseconds }];
    } else if (milliseconds > last.milliseconds) {
      event.samples[event.samples.length - 1] = { atSeconds, milliseconds };
    }
  }

  events(): readonly LatencyEvent[] {
    return [...this.#events].map(([name, event]) => ({ name, ...event }));
  }

  /** Resets one event, or all. Returns the number of events that were reset. */
  reset(name?: string): number {
    if (name !== undefined) return Number(this.#events.delete(name));
    const count = this.#events.size;
    this.#events.clear();
    return count;
  }
}
