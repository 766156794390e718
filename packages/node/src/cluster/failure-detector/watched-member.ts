/** What a node knows of another one by asking it. */
import type { NodeId } from "@ferrite/raft";
import type { MemberHealth } from "../../engine/commands/views/liveness-view.ts";
import { PHI_MAX, REPEAT_MS_MIN, UNSEEN_MS } from "./limits.ts";
import { ResponseTimes } from "./response-times.ts";

/** Pings whose answers still tell how long they took. */
const PINGS_REMEMBERED = 8;
/** Silences in a row that only the link has ended, after which datagrams are taken to be blocked. */
const SILENCES_OF_BLOCKED = 3;

/** Whom this node has asked about a silent member, and what the answer was. */
export interface Opinion {
  readonly nonce: number;
  verdict: "reached" | "unreached" | null;
}

interface SentPing {
  readonly nonce: number;
  readonly sentMs: number;
  /**
   * No other was outstanding. Only its answer tells what is usual: after an outage all repeated ones are answered at once,
   * and the last of them would make the outage look like slow answers.
   */
  readonly isFirst: boolean;
}

export class WatchedMember {
  readonly id: NodeId;
  readonly times: ResponseTimes = new ResponseTimes();
  health: MemberHealth = "unknown";
  /** When the first question was asked that has had no answer of any kind; null when there is none. */
  silentSinceMs: number | null = null;
  /** When the last answer came, and the last datagram of any kind. */
  answeredAtMs: number = -Infinity;
  spokeAtMs: number = -Infinity;
  /** When something was last seen to have come on its link while it was silent otherwise. */
  linkSpokeAtMs: number = -Infinity;
  /** Bytes that had come on its link when that was last looked at. */
  linkBytes: number | null = null;
  /** The same whether it is silent or not, and whether there were more than at the look before. */
  heardBytes: number | null = null;
  speaksOnLink = false;
  repeatAtMs = 0;
  readonly asked: Map<NodeId, Opinion> = new Map();
  /** Who waits to hear whether this node reaches it, with the nonces of their questions. */
  readonly askers: Map<NodeId, number> = new Map();
  readonly #pings: SentPing[] = [];
  #endedByLink = 0;
  #unansweredSinceMs: number | null = null;

  constructor(id: NodeId) {
    this.id = id;
  }

  /** Since when it owes an answer to a datagram, whatever its link says; null: it does not. */
  get unansweredSinceMs(): number | null {
    return this.#unansweredSinceMs;
  }

  /** Its link works, and its datagrams do not come. */
  get isBlocked(): boolean {
    return this.#endedByLink >= SILENCES_OF_BLOCKED;
  }

  pinged(nonce: number, nowMs: number): void {
    this.#pings.push({ nonce, sentMs: nowMs, isFirst: this.#unansweredSinceMs === null });
    if (this.#pings.length > PINGS_REMEMBERED) this.#pings.shift();
    this.#unansweredSinceMs ??= nowMs;
    this.repeatAtMs = nowMs + Math.max(REPEAT_MS_MIN, this.times.usualMs);
  }

  /** False when this node has not asked that, or long ago. */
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

  /** A busy notice stands in for the replies that it cannot send, but gives no response time. */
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

  /** `byDatagram`: it has answered itself. */
  endSilence(byDatagram: boolean): void {
    this.silentSinceMs = null;
    this.asked.clear();
    if (!byDatagram) this.#endedByLink += 1;
  }

  /** Should it have answered by now? */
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
