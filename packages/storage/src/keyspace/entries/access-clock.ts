/**
 * The 32 bits of access information in each entry. They are local to a node and excluded from snapshots and the state hash. 0 means that
 * the entry has not been accessed since it was restored.
 *
 *   when it was used last   Unix seconds, modulo 2^32
 *   how often it is used    | Unix minutes, modulo 2^24 | counter, 8 bits |
 *
 * The counter works as in Redis: it grows logarithmically and decays over time. After a switch between LRU and LFU, old values appear to be
 * years away, so those keys count as unused until their next access.
 */

const MS_PER_SECOND = 1000;
const MS_PER_MINUTE = 60_000;
const MINUTES_MASK = 0xffffff;
const COUNTER_MAX = 255;
/** A new key starts above zero, so that it is not the first to be evicted. */
const COUNTER_START = 5;
/** Tolerates clock skew between nodes. An access time that is further in the future is treated as a leftover LFU value. */
const AHEAD_SECONDS_MAX = 3600;
export const STALENESS_MAX = 0xffffffff;

/** lfu-log-factor and lfu-decay-time. */
export interface UseCounting {
  logFactor: number;
  /** 0 disables decay. */
  decayMinutes: number;
}

/** The access information of a key at its source. A field is null if it was not supplied. */
export interface BroughtUse {
  readonly idleSeconds: number | null;
  /** 0 to 255. */
  readonly frequency: number | null;
}

export class AccessClock {
  readonly #counting: Readonly<UseCounting>;
  /** True under an LFU policy. Otherwise the clock holds the time of the last access. */
  countsUses = false;
  #chance = 0x9e3779b9;

  constructor(counting: Readonly<UseCounting> = { logFactor: 10, decayMinutes: 1 }) {
    this.#counting = counting;
  }

  /** Returns the clock of a new entry. */
  begin(nowMs: number): number {
    return this.countsUses ? this.#counted(COUNTER_START, nowMs) : toSeconds(nowMs);
  }

  /** Returns the value of `clock` after an access. */
  use(clock: number, nowMs: number): number {
    if (!this.countsUses) return toSeconds(nowMs);
    const counter = clock === 0 ? COUNTER_START : this.frequency(clock, nowMs);
    return this.#counted(this.#raised(counter), nowMs);
  }

  /** Returns the clock of an imported entry. Missing information defaults to that of a new entry. */
  brought({ idleSeconds, frequency }: BroughtUse, nowMs: number): number {
    if (this.countsUses) return this.#counted(frequency ?? COUNTER_START, nowMs);
    // 0 is reserved for entries restored from a snapshot.
    return Math.max(1, toSeconds(nowMs) - (idleSeconds ?? 0));
  }

  /** Seconds since the last use; 0 when that is not known. */
  idleSeconds(clock: number, nowMs: number): number {
    const idle = (toSeconds(nowMs) - clock) | 0;
    return clock === 0 || idle < 0 ? 0 : idle;
  }

  /** Returns the LFU counter after decay. */
  frequency(clock: number, nowMs: number): number {
    const { decayMinutes } = this.#counting;
    const counter = clock & COUNTER_MAX;
    if (decayMinutes === 0) return counter;
    const minutes = (toMinutes(nowMs) - (clock >>> 8)) & MINUTES_MASK;
    return Math.max(0, counter - Math.floor(minutes / decayMinutes));
  }

  /** Entries with a higher result are evicted first. */
  staleness(clock: number, nowMs: number): number {
    if (clock === 0) return STALENESS_MAX;
    if (this.countsUses) return COUNTER_MAX - this.frequency(clock, nowMs);
    const idle = (toSeconds(nowMs) - clock) | 0;
    return idle < -AHEAD_SECONDS_MAX ? STALENESS_MAX : Math.max(0, idle);
  }

  #counted(counter: number, nowMs: number): number {
    return ((toMinutes(nowMs) << 8) | counter) >>> 0;
  }

  #raised(counter: number): number {
    if (counter === COUNTER_MAX) return counter;
    const uses = Math.max(0, counter - COUNTER_START);
    return this.#draw() * (uses * this.#counting.logFactor + 1) < 1 ? counter + 1 : counter;
  }

  /** Returns a xorshift number in [0, 1). It need not match across replicas, because no write's result depends on it. */
  #draw(): number {
    let bits = this.#chance;
    bits ^= bits << 13;
    bits ^= bits >>> 17;
    bits ^= bits << 5;
    this.#chance = bits >>> 0;
    return this.#chance / 2 ** 32;
  }
}

function toSeconds(nowMs: number): number {
  return Math.floor(nowMs / MS_PER_SECOND) >>> 0;
}

function toMinutes(nowMs: number): number {
  return Math.floor(nowMs / MS_PER_MINUTE) & MINUTES_MASK;
}
