/**
 * Delivers ticks to a replica: one at a time while any request is pending, and in bulk after an idle period. Waking a hundred
 * times a second would otherwise be most of an idle node's work.
 *
 * An idle node sets its timer for the next tick at which something is due. Each delivery is followed by a round: one pass of the
 * replica's loop, which handles all pending input and the resulting Raft `Ready` (rounds.ts).
 *
 * Elapsed ticks are delivered before any other input, or they would count against timers that this input starts. For example, a promise not
 * to vote, made after 100 idle ms, would expire 100 ms early.
 */
import type { TransportEvents } from "../transport.ts";
import type { RaftCoreApi } from "@ferrite/raft";
import type { Ticks } from "./ticks.ts";

/**
 * The longest idle period, which bounds the delay of work scheduled by the clock. Client requests do not extend it: only a timer tick
 * makes a node reconfirm with the leader that its ACLs are current, and a node that serves reads must do that too.
 */
const IDLE_MS_MAX = 250;

export interface TickerPorts {
  readonly tickMs: number;
  /** Monotonic time that, like timers, stops while the machine is suspended. */
  runningMs(): number;
  /** Starts a one-shot timer, and returns a function that cancels it. */
  after(delayMs: number, run: () => void): () => void;
  /** Called when the timer fires, with its lateness. */
  fired?(lateMs: number): void;
}

export interface Ticking {
  /** Delivers elapsed ticks. The replica then schedules a round. */
  tick(count: number): void;
  /** Delivers elapsed ticks in which nothing was due, ahead of other input. */
  idled(count: number): void;
  /** Reports ticks that are never delivered, because the process was stalled. */
  missed(count: number): void;
  /** The first tick from now at which something is due, from 1. */
  ticksUntilDue(): number;
}

/** `tick` must advance the replica and any other component that follows its ticks. */
export function tickingOf(
  replica: { readonly ticks: Ticks; readonly core: RaftCoreApi },
  tick: Ticking["tick"],
): Ticking {
  return {
    tick,
    idled: (count) => replica.ticks.idled(count),
    missed: (count) => replica.core.missTicks(count),
    ticksUntilDue: () => replica.ticks.untilDue(),
  };
}

export class Ticker {
  readonly #ports: TickerPorts;
  readonly #idleTicksMax: number;
  #ticking: Ticking | null = null;
  /** All ticks up to this time have been delivered. */
  #deliveredMs = 0;
  /** The ticks from `#deliveredMs` until the timer is due. 0 until the round after the last delivery has finished. */
  #dueTicks = 0;
  /** The ticks left in this idle period. */
  #idleTicks = 0;
  #firesAtMs = Infinity;
  #cancel: () => void = () => undefined;

  constructor(ports: TickerPorts) {
    this.#ports = ports;
    this.#idleTicksMax = Math.max(1, Math.floor(IDLE_MS_MAX / ports.tickMs));
  }

  /** Delivers the first tick immediately. */
  start(ticking: Ticking): void {
    this.#ticking = ticking;
    this.#notify(1, this.#ports.runningMs());
  }

  stop(): void {
    this.#cancel();
    this.#ticking = null;
  }

  /** Wraps the transport's events so that elapsed ticks are delivered first. */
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

  /** Runs a round or other deferred work of the replica. */
  run(deferred: () => void): void {
    this.#wake();
    deferred();
    this.#plan();
  }

  /**
   * Delivers elapsed idle ticks before any other input. Only the timer delivers the due tick, and time beyond it is dropped, so that after
   * a process pause the queued messages are handled before any timeout fires.
   */
  #wake(): void {
    if (this.#dueTicks <= 1) return;
    const { tickMs } = this.#ports;
    const nowMs = this.#ports.runningMs();
    const passedTicks = Math.floor((nowMs - this.#deliveredMs) / tickMs);
    if (passedTicks <= 0) return;
    const count = Math.min(passedTicks, this.#dueTicks - 1);
    this.#dueTicks -= count;
    this.#idleTicks -= count;
    this.#deliveredMs = passedTicks > count ? nowMs : this.#deliveredMs + count * tickMs;
    this.#ticking?.idled(count);
    if (passedTicks > count) this.#ticking?.missed(passedTicks - count);
  }

  /** Recomputes the due tick, which a round may have moved in either direction. */
  #plan(): void {
    if (this.#ticking === null || this.#dueTicks === 1) return;
    this.#dueTicks = Math.min(this.#ticking.ticksUntilDue(), this.#idleTicks);
    // A timer that would fire too early is left running, and is set again when it fires.
    if (this.#dueAtMs() < this.#firesAtMs) this.#setTimer();
  }

  #dueAtMs(): number {
    return this.#deliveredMs + this.#dueTicks * this.#ports.tickMs;
  }

  #setTimer(): void {
    this.#cancel();
    this.#firesAtMs = this.#dueAtMs();
    const delayMs = Math.max(0, this.#firesAtMs - this.#ports.runningMs());
    this.#cancel = this.#ports.after(delayMs, this.#ring);
  }

  readonly #ring = (): void => {
    const nowMs = this.#ports.runningMs();
    this.#ports.fired?.(nowMs - this.#firesAtMs);
    this.#firesAtMs = Infinity;
    const lateTicks = Math.round((nowMs - this.#dueAtMs()) / this.#ports.tickMs);
    // Timers may be a little early.
    if (lateTicks < 0) return this.#setTimer();
    if (lateTicks > 0) this.#ticking?.missed(lateTicks);
    this.#notify(this.#dueTicks, nowMs);
  };

  /** `nowMs` must be the time from which the lateness was computed. A pause before a second clock read would go unreported. */
  #notify(count: number, nowMs: number): void {
    this.#deliveredMs = nowMs;
    this.#dueTicks = 0;
    this.#idleTicks = this.#idleTicksMax;
    this.#ticking?.tick(count);
  }
}
