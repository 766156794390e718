/** The probe state of one other member. */
import type { NodeId } from "@ferrite/raft";
import type { MemberHealth } from "../replica/members/liveness-view.ts";
import {
  PHI_MAX,
  REPEAT_MS_MIN,
  UNSEEN_MS,
  ACQUAINTED_ANSWERS,
  DEVIATION_MS_MIN,
  FIRST_RESPONSE_MS,
  RESPONSE_MS_MAX,
  RESPONSES_KEPT,
} from "./limits.ts";

/** The number of outstanding pings whose replies are still recognized. */
const PINGS_REMEMBERED = 8;
/** Datagrams count as blocked after this many consecutive silences that ended without a datagram from the member. */
const SILENCES_OF_BLOCKED = 3;

/** An indirect probe: a request to another member about the silent one, and its result. */
export interface Opinion {
  readonly nonce: number;
  verdict: "reached" | "unreached" | null;
}

interface SentPing {
  readonly nonce: number;
  readonly sentMs: number;
  /**
   * No other ping was outstanding. Only such a ping gives a response time sample. After an outage, all repeated pings get their replies at
   * once, and would make the outage look like slow responses.
   */
  readonly isFirst: boolean;
}

export class WatchedMember {
  readonly id: NodeId;
  readonly times: ResponseTimes = new ResponseTimes();
  health: MemberHealth = "unknown";
  /** The time of the first ping since the last sign of life of any kind, or null. */
  silentSinceMs: number | null = null;
  /** The times of the last reply and of the last datagram of any kind. */
  answeredAtMs: number = -Infinity;
  spokeAtMs: number = -Infinity;
  /** When traffic on its link last ended a silence. */
  linkSpokeAtMs: number = -Infinity;
  /** The link's byte count at the last check during a silence. */
  linkBytes: number | null = null;
  /** The link's byte count at the last periodic check. `speaksOnLink` says whether it had grown. */
  heardBytes: number | null = null;
  speaksOnLink = false;
  repeatAtMs = 0;
  readonly asked: Map<NodeId, Opinion> = new Map();
  /** The members that wait for this node's indirect probe, with the nonces of their requests. */
  readonly askers: Map<NodeId, number> = new Map();
  readonly #pings: SentPing[] = [];
  #endedByLink = 0;
  #unansweredSinceMs: number | null = null;

  constructor(id: NodeId) {
    this.id = id;
  }

  /** The time of the oldest unanswered ping, regardless of link traffic, or null. */
  get unansweredSinceMs(): number | null {
    return this.#unansweredSinceMs;
  }

  /** Its link works, but its datagrams do not arrive. */
  get isBlocked(): boolean {
    return this.#endedByLink >= SILENCES_OF_BLOCKED;
  }

  pinged(nonce: number, nowMs: number): void {
    this.#pings.push({ nonce, sentMs: nowMs, isFirst: this.#unansweredSinceMs === null });
    if (this.#pings.length > PINGS_REMEMBERED) this.#pings.shift();
    this.#unansweredSinceMs ??= nowMs;
    this.repeatAtMs = nowMs + Math.max(REPEAT_MS_MIN, this.times.usualMs);
  }

  /** Returns false if the nonce matches no recent ping. */
  answered(nonce: number, nowMs: number): boolean {
    const at = this.#pings.findIndex((ping) => ping.nonce === nonce);
    if (at < 0) return false;
    const { sentMs, isFirst } = this.#pings[at];
    if (isFirst) this.times.add(nowMs - sentMs);
    this.#pings.splice(0, at + 1);
    this.answeredAtMs = nowMs;
    this.#unansweredSinceMs = null;
    this.#endedByLink = 0;
    return true;
  }

  /** The member has reported that commands block its event loop. That counts as a reply, but gives no response time. */
  reportedBusy(nowMs: number): void {
    this.#pings.length = 0;
    this.answeredAtMs = nowMs;
    this.#unansweredSinceMs = null;
  }

  beginSilence(nowMs: number, linkBytes: number | null): void {
    this.silentSinceMs = nowMs;
    this.linkBytes = linkBytes;
    this.asked.clear();
  }

  /** `byDatagram` is true if the member itself has replied. */
  endSilence(byDatagram: boolean): void {
    this.silentSinceMs = null;
    this.asked.clear();
    if (!byDatagram) this.#endedByLink += 1;
  }

  isLate(nowMs: number): boolean {
    if (this.silentSinceMs === null) return false;
    const silentMs = nowMs - this.silentSinceMs;
    if (this.times.isKnown && !this.isBlocked) return this.times.phi(silentMs) >= PHI_MAX;
    return this.linkBytes === null && silentMs >= UNSEEN_MS;
  }

  count(verdict: Opinion["verdict"]): number {
    return [...this.asked.values()].filter((opinion) => opinion.verdict === verdict).length;
  }
}

/**
 * A phi accrual failure detector (Hayashibara et al., 2004) for one member. The usual form samples the intervals between heartbeats. This
 * one samples round-trip times, because pings are irregular. On a busy machine replies are slower, so suspicion starts later.
 */
export class ResponseTimes {
  readonly #lastMs: number[] = [];
  #meanMs: number = FIRST_RESPONSE_MS;
  #deviationMs: number = FIRST_RESPONSE_MS;

  get isKnown(): boolean {
    return this.#lastMs.length > 0;
  }

  /** Whether there are enough samples to judge when a reply is late. */
  get isWellKnown(): boolean {
    return this.#lastMs.length >= ACQUAINTED_ANSWERS;
  }

  get meanMs(): number {
    return this.#meanMs;
  }

  get usualMs(): number {
    return this.#meanMs + this.#deviationMs;
  }

  add(responseMs: number): void {
    if (responseMs > RESPONSE_MS_MAX && this.isKnown) return;
    this.#lastMs.push(Math.min(responseMs, RESPONSE_MS_MAX));
    if (this.#lastMs.length > RESPONSES_KEPT) this.#lastMs.shift();
    const count = this.#lastMs.length;
    this.#meanMs = this.#lastMs.reduce((sum, each) => sum + each, 0) / count;
    const squares = this.#lastMs.reduce((sum, each) => sum + (each - this.#meanMs) ** 2, 0);
    // With few samples the measured deviation is unreliable, so a larger one is assumed.
    const unknownMs = FIRST_RESPONSE_MS / count;
    this.#deviationMs = Math.max(DEVIATION_MS_MIN, unknownMs, Math.sqrt(squares / count));
  }

  /** -log10 of the probability that a reply takes longer than `elapsedMs`: 1 is one in ten, 8 one in a hundred million. */
  phi(elapsedMs: number): number {
    const y = (elapsedMs - this.#meanMs) / this.#deviationMs;
    // A logistic approximation of the normal distribution's tail. The exponent is capped so that `Math.exp` cannot overflow.
    const exponent = y * (1.5976 + 0.070566 * y * y);
    return Math.log1p(Math.exp(Math.min(exponent, 700))) / Math.LN10;
  }
}
