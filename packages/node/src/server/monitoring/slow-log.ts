/** The records of slow work: commands (SLOWLOG) and latency spikes (LATENCY). */
import type { Argv } from "../../engine/resp/argv.ts";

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

/** The latency spikes that LATENCY reports, by event. The number of events is bounded, because the node chooses their names. */
export class LatencyEvents {
  readonly #nowMs: () => number;
  readonly #events = new Map<string, { samples: LatencySample[]; worstMilliseconds: number }>();

  constructor(nowMs: () => number) {
    this.#nowMs = nowMs;
  }

  add(name: string, tookMs: number): void {
    const milliseconds = Math.floor(tookMs);
    const atSeconds = Math.floor(this.#nowMs() / 1000);
    const event = this.#events.getOrInsert(name, { samples: [], worstMilliseconds: 0 });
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

/** A command that took at least `slowlog-log-slower-than`. */
export interface SlowCommand {
  readonly id: number;
  /** The Unix time at which the command finished. */
  readonly atSeconds: number;
  readonly microseconds: number;
  /** The arguments, truncated as in Redis and with secrets redacted. */
  readonly words: readonly Buffer[];
  readonly address: string;
  readonly clientName: string;
  /** A byte string, which is empty if the client was not logged in. */
  readonly user: string;
}

export class SlowLog {
  readonly #lengthMax: () => number;
  /** Oldest first. */
  #commands: SlowCommand[] = [];
  /** The number of entries ever added. */
  total = 0;

  constructor(lengthMax: () => number) {
    this.#lengthMax = lengthMax;
  }

  get length(): number {
    return this.#commands.length;
  }

  add(command: Omit<SlowCommand, "id">): void {
    this.#commands.push({ id: this.total++, ...command });
    const surplus = this.#commands.length - this.#lengthMax();
    if (surplus > 0) this.#commands.splice(0, surplus);
  }

  /** Returns the last `count` entries, newest first. */
  newest(count: number): readonly SlowCommand[] {
    return count === 0 ? [] : this.#commands.slice(-count).toReversed();
  }

  reset(): void {
    this.#commands = [];
  }
}

/** Copies the part of a request that the log keeps. `hidden` returns the replacement for a secret argument, or null. */
export function keptWords(
  argv: Argv,
  hidden: (index: number) => string | null,
  limits: { readonly slowLogWordsMax: number; readonly slowLogWordBytesMax: number },
): Buffer[] {
  const isCut = argv.count > limits.slowLogWordsMax;
  const count = isCut ? limits.slowLogWordsMax - 1 : argv.count;
  const words: Buffer[] = [];
  for (let index = 0; index < count; index++) {
    const text = hidden(index);
    words.push(
      text === null ? keptWord(argv.bytes(index), limits.slowLogWordBytesMax) : Buffer.from(text),
    );
  }
  if (isCut) words.push(Buffer.from(`... (${argv.count - count} more arguments)`));
  return words;
}

function keptWord(bytes: Buffer, bytesMax: number): Buffer {
  if (bytes.length <= bytesMax) return Buffer.from(bytes);
  const rest = Buffer.from(`... (${bytes.length - bytesMax} more bytes)`);
  return Buffer.concat([bytes.subarray(0, bytesMax), rest]);
}
