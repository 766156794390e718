/**
 * Tells a replica that time passes: tick by tick while somebody waits for something, and after a rest for all its ticks at
 * once. Waking up a hundred times a second to find nothing to do is most of what an idle node would do.
 *
 *   busy     │ │ │ │ │ │ │ │ │ │ │        one at a time
 *   at rest  │ · · · · 5 · · 3 · 2 · ·    the replica has said when something is due; what comes meanwhile finds it up to date
 *                      ↑     ↑   ↑
 *                   timer    message
 *
 * What was rested is told before anything else is, or it would count for what begins only then: a promise to elect nobody,
 * made after a rest of 100 ms, would end 100 ms early.
 */
import type { Replica } from "./replica.ts";
import type { TransportEvents } from "./transport.ts";

/**
 * A rest lasts no longer, for all that goes by the clock and not by ticks. Rounds in between do not prolong it: a node that only
 * answers reads would never ask its leader again whether its users are current.
 */
const REST_MS_MAX = 250;

export interface TickerPorts {
  readonly tickMs: number;
  /** Monotonic; as timers, it stands still while the machine is suspended. */
  runningMs(): number;
  /** Runs `run` once; the returned function calls it off. */
  after(delayMs: number, run: () => void): () => void;
  /** The timer rings, so long after its tick was due. */
  rang?(lateMs: number): void;
}

export interface Ticking {
  /** So many ticks have passed. A round follows. */
  tick(count: number): void;
  /** So many have passed in which nothing was due; something else follows. */
  rested(count: number): void;
  /** So many have passed that are never told, as the process had no time. */
  missed(count: number): void;
  /** The first tick from now at which something is due, from 1. */
  ticksUntilDue(): number;
}

/** `tick` tells the replica, and whoever else goes by its time. */
export function tickingOf(replica: Replica, tick: Ticking["tick"]): Ticking {
  return {
    tick,
    rested: (count) => replica.rested(count),
    missed: (count) => replica.core.missTicks(count),
    ticksUntilDue: () => replica.ticksUntilDue(),
  };
}

export class Ticker {
  readonly #ports: TickerPorts;
  readonly #restTicksMax: number;
  #ticking: Ticking | null = null;
  /** The replica knows of all ticks until then. */
  #toldMs = 0;
  /** So many ticks later it is told by the timer; 0 until the round behind the last time is over. */
  #dueTicks = 0;
  /** So many ticks of this rest are left. */
  #restTicks = 0;
  #ringsAtMs = Infinity;
  #cancel: () => void = () => undefined;

  constructor(ports: TickerPorts) {
    this.#ports = ports;
    this.#restTicksMax = Math.max(1, Math.floor(REST_MS_MAX / ports.tickMs));
  }

  /** The first tick is now. */
  start(ticking: Ticking): void {
    this.#ticking = ticking;
    this.#tell(1, this.#ports.runningMs());
  }

  stop(): void {
    this.#cancel();
    this.#ticking = null;
  }

  /** What links tell, to somebody who knows what time it is. */
  events(replica: TransportEvents): TransportEvents {
    return {
      onPayload: (from, payload, senderTimeMs) => {
        this.#wake();
        replica.onPayload(from, payload, senderTimeMs);
      },
      onConnected: (peer) => {
        this.#wake();
        replica.onConnected(peer);
      },
      onDisconnected: (peer, reason) => {
        this.#wake();
        replica.onDisconnected(peer, reason);
      },
    };
  }

  /** A round, or anything else that the replica has put off. */
  run(deferred: () => void): void {
    this.#wake();
    deferred();
    this.#plan();
  }

  /**
   * Before the replica is given anything. Only the timer tells of the tick at which something is due, and time beyond it is
   * lost: after a pause of the whole process, what has come meanwhile is to be heard first.
   */
  #wake(): void {
    if (this.#dueTicks <= 1) return;
    const { tickMs } = this.#ports;
    const nowMs = this.#ports.runningMs();
    const passedTicks = Math.floor((nowMs - this.#toldMs) / tickMs);
    if (passedTicks <= 0) return;
    const count = Math.min(passedTicks, this.#dueTicks - 1);
    this.#dueTicks -= count;
    this.#restTicks -= count;
    this.#toldMs = passedTicks > count ? nowMs : this.#toldMs + count * tickMs;
    this.#ticking?.rested(count);
    if (passedTicks > count) this.#ticking?.missed(passedTicks - count);
  }

  /** After a round: what has come up in it may be due sooner than what was known before, or later. */
  #plan(): void {
    if (this.#ticking === null || this.#dueTicks === 1) return;
    this.#dueTicks = Math.min(this.#ticking.ticksUntilDue(), this.#restTicks);
    // One that rings too early is left alone, and set again when it does.
    if (this.#dueAtMs() < this.#ringsAtMs) this.#setTimer();
  }

  #dueAtMs(): number {
    return this.#toldMs + this.#dueTicks * this.#ports.tickMs;
  }

  #setTimer(): void {
    this.#cancel();
    this.#ringsAtMs = this.#dueAtMs();
    const delayMs = Math.max(0, this.#ringsAtMs - this.#ports.runningMs());
    this.#cancel = this.#ports.after(delayMs, this.#ring);
  }

  readonly #ring = (): void => {
    const nowMs = this.#ports.runningMs();
    this.#ports.rang?.(nowMs - this.#ringsAtMs);
    this.#ringsAtMs = Infinity;
    const lateTicks = Math.round((nowMs - this.#dueAtMs()) / this.#ports.tickMs);
    // Timers may be a little early.
    if (lateTicks < 0) return this.#setTimer();
    if (lateTicks > 0) this.#ticking?.missed(lateTicks);
    this.#tell(this.#dueTicks, nowMs);
  };

  /** `nowMs` is the time by which the lateness was told: a pause before a second look at the clock would show nowhere. */
  #tell(count: number, nowMs: number): void {
    this.#toldMs = nowMs;
    this.#dueTicks = 0;
    this.#restTicks = this.#restTicksMax;
    this.#ticking?.tick(count);
  }
}
