/**
 * Decides which members are alive. It does no I/O: the caller supplies the time, and messages leave through a port.
 *
 *   in rotation     ping ────────────> member          at most one per TURN_MS; members with active links are skipped
 *   quiet leader    <──────────── pong                 traffic on the link counts as a reply too
 *   no reply        ping again, and ask others ──ask(m)──> they ping m themselves
 *                   <──────── reached / unreached      so the indirect probes also spread the suspicion
 *
 * A member is late when its reply takes much longer than its earlier ones did (watched-member.ts).
 */
import type { NodeId } from "@ferrite/raft";
import { isMissing, type MemberHealth } from "../replica/members/liveness-view.ts";
import {
  ACQUAINTANCE_MS,
  AGREEING_MAX,
  ASKED_MIN,
  LOOK_MS,
  NEWCOMERS_PER_TURN,
  OWN_PAUSE_MS,
  REPEATS_FOR_MS,
  SUSPECTED_AFTER_MS,
  TURN_MS,
} from "./limits.ts";
import { NONCE_MAX, type ProbeMessage } from "./message.ts";
import { WatchedMember } from "./watched-member.ts";

export interface ProberPorts {
  readonly self: NodeId;
  /** The message may be lost, and is dropped if the member's address is unknown. */
  send(to: NodeId, message: ProbeMessage): void;
  /** See ProbeLinks. */
  heardBytes(member: NodeId): number | null;
  /** The leader that this node follows, or null. */
  leader(): FollowedLeader | null;
  /** In [0, 1). */
  random(): number;
  changed(member: NodeId, health: MemberHealth, before: MemberHealth): void;
  /** Neither this node nor the others reach the leader, and its link is silent. Raft decides whether an election follows. */
  leaderSuspected(leader: NodeId): void;
}

export interface FollowedLeader {
  readonly id: NodeId;
  /** The time since the leader's last message on its link. */
  readonly silenceMs: number;
  /** The silence that is currently normal. Beyond it, the leader is pinged. */
  readonly quietMs: number;
}

export interface ProberOptions {
  /** A member whose link was active is pinged after this much silence. */
  readonly linkQuietMs: number;
  /** The minimum silence before the leader is suspected. */
  readonly leaderSilenceMsMin: number;
}

export class Prober {
  readonly #ports: ProberPorts;
  readonly #options: ProberOptions;
  readonly #members = new Map<NodeId, WatchedMember>();
  /** The members still to be pinged in this rotation, taken from the end. */
  #turns: NodeId[] = [];
  #nextTurnMs = 0;
  #nextLinksMs = 0;
  #expectedMs: number | null = null;
  #isWaiting = false;
  #nonce: number;

  constructor(options: ProberOptions, ports: ProberPorts) {
    this.#options = options;
    this.#ports = ports;
    // A random start keeps replies to an earlier process from matching this one's requests.
    this.#nonce = Math.floor(ports.random() * 2 ** 47);
  }

  /** This node's own ID is ignored. */
  setMembers(ids: readonly NodeId[]): void {
    const wanted = new Set(ids.filter((id) => id !== this.#ports.self));
    for (const id of this.#members.keys()) if (!wanted.has(id)) this.#members.delete(id);
    for (const id of wanted) {
      if (!this.#members.has(id)) this.#members.set(id, new WatchedMember(id));
    }
  }

  members(): Iterable<WatchedMember> {
    return this.#members.values();
  }

  member(id: NodeId): WatchedMember | undefined {
    return this.#members.get(id);
  }

  /** True while a reply is outstanding, so that `tick` must be called on time. Otherwise a delay of 250 ms is harmless. */
  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** Returns the delay in ms until the next call is due. */
  tick(nowMs: number): number {
    this.#forgiveOwnPause(nowMs);
    if (nowMs >= this.#nextLinksMs) this.#listenToLinks(nowMs);
    if (nowMs >= this.#nextTurnMs) this.#takeTurn(nowMs);
    const untilLeaderMs = this.#watchLeader(nowMs);
    this.#isWaiting = false;
    for (const member of this.#members.values()) {
      if (member.silentSinceMs !== null) this.#look(member, nowMs);
      this.#isWaiting ||= this.#isPressing(member, nowMs);
    }
    const waitMs = Math.min(
      this.#nextLinksMs - nowMs,
      this.#nextTurnMs - nowMs,
      untilLeaderMs,
      this.#isWaiting ? LOOK_MS : Infinity,
    );
    this.#expectedMs = this.#isWaiting ? nowMs + waitMs : null;
    return waitMs;
  }

  /** Handles an authenticated message. */
  receive(from: NodeId, { kind, nonce, target }: ProbeMessage, nowMs: number): void {
    const member = this.#members.get(from);
    if (member === undefined) return;
    member.spokeAtMs = nowMs;
    switch (kind) {
      case "ping":
        this.#ports.send(from, { kind: "pong", nonce, target: this.#ports.self });
        // A suspected member that has returned is probed at once.
        if (isMissing(member.health)) this.#ping(member, nowMs);
        return;
      case "pong":
        if (member.answered(nonce, nowMs)) this.#isAlive(member, true);
        return;
      case "busy":
        member.reportedBusy(nowMs);
        this.#isAlive(member, true);
        return;
      case "ask":
        this.#asked(member, { nonce, target }, nowMs);
        return;
      default:
        this.#reported(from, { kind, nonce, target });
    }
  }

  // ---- Scheduling pings -----------------------------------------------------------------------------------------

  /** Excludes a local stall from the members' silence, because their replies may have arrived and still be unread. */
  #forgiveOwnPause(nowMs: number): void {
    const pauseMs = this.#expectedMs === null ? 0 : nowMs - this.#expectedMs;
    if (pauseMs <= OWN_PAUSE_MS) return;
    for (const member of this.#members.values()) {
      if (member.silentSinceMs !== null) member.silentSinceMs += pauseMs;
    }
  }

  /** Pings a member out of turn if its link has closed or has suddenly gone quiet. */
  #listenToLinks(nowMs: number): void {
    this.#nextLinksMs = nowMs + this.#options.linkQuietMs;
    for (const member of this.#members.values()) {
      const bytes = this.#ports.heardBytes(member.id);
      const spoke = member.speaksOnLink;
      member.speaksOnLink = bytes !== null && bytes !== member.heardBytes;
      member.heardBytes = bytes;
      const isSudden = bytes === null || (spoke && !member.speaksOnLink);
      if (isSudden && member.silentSinceMs === null) this.#ping(member, nowMs);
    }
  }

  #takeTurn(nowMs: number): void {
    this.#nextTurnMs = nowMs + TURN_MS;
    const next = this.#nextInTurn(nowMs);
    if (next !== null) {
      this.#ping(next, nowMs);
      // Earlier requests may have been lost, or the others may not have had a result yet.
      if (next.health === "suspected") this.#askOthers(next, nowMs);
    }
    const newcomers = [...this.#members.values()].filter(({ times, silentSinceMs }) => {
      return !times.isWellKnown && silentSinceMs === null;
    });
    for (const member of newcomers.slice(0, NEWCOMERS_PER_TURN)) this.#ping(member, nowMs);
  }

  /** Returns null if every member has an active link and has replied recently. */
  #nextInTurn(nowMs: number): WatchedMember | null {
    for (let passed = 0; passed < this.#members.size; passed++) {
      if (this.#turns.length === 0) this.#turns = this.#shuffled([...this.#members.keys()]);
      const member = this.#members.get(this.#turns.pop() ?? "");
      if (member === undefined) continue;
      const isKnown = nowMs - member.answeredAtMs < ACQUAINTANCE_MS;
      if (!member.speaksOnLink || !isKnown) return member;
    }
    return null;
  }

  /** Returns the delay until the next check. It is short, because the normal silence shrinks as soon as a client waits. */
  #watchLeader(nowMs: number): number {
    const leader = this.#ports.leader();
    const member = leader === null ? undefined : this.#members.get(leader.id);
    if (leader === null || member === undefined || member.silentSinceMs !== null) return Infinity;
    // A pong counts like a heartbeat.
    const silenceMs = Math.min(leader.silenceMs, nowMs - member.answeredAtMs);
    if (silenceMs >= leader.quietMs) this.#ping(member, nowMs);
    return LOOK_MS;
  }

  #ping(member: WatchedMember, nowMs: number): void {
    this.#isWaiting = true;
    if (member.silentSinceMs === null) {
      member.beginSilence(nowMs, this.#ports.heardBytes(member.id));
    }
    const nonce = this.#nextNonce();
    member.pinged(nonce, nowMs);
    this.#ports.send(member.id, { kind: "ping", nonce, target: member.id });
  }

  #nextNonce(): number {
    this.#nonce = (this.#nonce + 1) % NONCE_MAX;
    return this.#nonce;
  }

  // ---- Silent members -------------------------------------------------------------------------------------------

  #look(member: WatchedMember, nowMs: number): void {
    if (this.#hasSpokenOnLink(member)) {
      member.linkSpokeAtMs = nowMs;
      this.#isAlive(member, false);
      return;
    }
    const isLate = member.isLate(nowMs);
    if (isLate) {
      this.#notifyRequesters(member, "unreached");
      this.#evaluate(member, nowMs);
    }
    if (nowMs >= member.repeatAtMs && this.#isPressing(member, nowMs)) {
      this.#ping(member, nowMs);
      this.#askOthers(member, nowMs);
    }
  }

  /** Whether pings are repeated rapidly. A member that has long been silent, or is blocked, is pinged only in its turn. */
  #isPressing({ silentSinceMs, isBlocked }: WatchedMember, nowMs: number): boolean {
    return silentSinceMs !== null && !isBlocked && nowMs - silentSinceMs < REPEATS_FOR_MS;
  }

  #hasSpokenOnLink(member: WatchedMember): boolean {
    const bytes = this.#ports.heardBytes(member.id);
    const hasSpoken = bytes !== null && bytes !== member.linkBytes;
    member.linkBytes = bytes;
    return hasSpoken;
  }

  #evaluate(member: WatchedMember, nowMs: number): void {
    const sinceMs = member.silentSinceMs ?? nowMs;
    if (this.#isDeaf(member, sinceMs)) return;
    const isAgreed = member.count("unreached") >= this.#agreeingMin();
    if (nowMs - sinceMs >= SUSPECTED_AFTER_MS) {
      this.#setHealth(member, isAgreed ? "failed" : "suspected");
    }
    const leader = this.#ports.leader();
    if (!isAgreed || leader?.id !== member.id) return;
    if (leader.silenceMs >= this.#options.leaderSilenceMsMin)
      this.#ports.leaderSuspected(member.id);
  }

  /**
   * Whether this node seems to receive no datagrams at all: another member's link is active although its pings go unanswered, and no other
   * member has sent a datagram. Silence then proves nothing.
   */
  #isDeaf(silent: WatchedMember, sinceMs: number): boolean {
    const others = [...this.#members.values()].filter((member) => member !== silent);
    if (others.some(({ spokeAtMs }) => spokeAtMs >= sinceMs)) return false;
    return others.some(({ linkSpokeAtMs }) => linkSpokeAtMs >= sinceMs);
  }

  /** The number of other members that form a majority with this node, capped at `AGREEING_MAX`. */
  #agreeingMin(): number {
    return Math.min(AGREEING_MAX, Math.floor((this.#members.size + 1) / 2));
  }

  #isAlive(member: WatchedMember, byDatagram: boolean): void {
    if (member.silentSinceMs !== null) {
      this.#notifyRequesters(member, "reached");
      member.endSilence(byDatagram);
    }
    this.#setHealth(member, "alive");
  }

  #setHealth(member: WatchedMember, health: MemberHealth): void {
    const before = member.health;
    if (before === health) return;
    member.health = health;
    this.#ports.changed(member.id, health, before);
  }

  // ---- Indirect probes ------------------------------------------------------------------------------------------

  #askOthers(member: WatchedMember, nowMs: number): void {
    // Each repetition asks one more member, so that the suspicion spreads quickly even in a large cluster.
    const wanted = member.asked.size === 0 ? ASKED_MIN : 1;
    const others = [...this.#members.values()].filter((other) => {
      return other !== member && other.health === "alive" && !member.asked.has(other.id);
    });
    for (const { id } of this.#shuffled(others).slice(0, wanted)) {
      member.asked.set(id, { nonce: this.#nextNonce(), verdict: null });
    }
    for (const [id, { nonce, verdict }] of member.asked) {
      if (verdict !== null) continue;
      this.#ports.send(id, { kind: "ask", nonce, target: member.id });
      // Pinging the helper too shows whether this node receives any datagrams.
      const asked = this.#members.get(id);
      if (asked !== undefined && asked.silentSinceMs === null) this.#ping(asked, nowMs);
    }
  }

  /** Handles another member's request to probe `target`. */
  #asked(
    asker: WatchedMember,
    { nonce, target }: Pick<ProbeMessage, "nonce" | "target">,
    nowMs: number,
  ): void {
    if (target === this.#ports.self) {
      this.#ports.send(asker.id, { kind: "reached", nonce, target });
      return;
    }
    const member = this.#members.get(target);
    if (member === undefined || member === asker) return;
    member.askers.set(asker.id, nonce);
    if (member.silentSinceMs === null) this.#ping(member, nowMs);
    else if (member.isLate(nowMs)) this.#notifyRequesters(member, "unreached");
  }

  #notifyRequesters(member: WatchedMember, kind: "reached" | "unreached"): void {
    for (const [asker, nonce] of member.askers) {
      this.#ports.send(asker, { kind, nonce, target: member.id });
    }
    member.askers.clear();
  }

  /** Accepts the result of an indirect probe only if it matches a request of the current silence. */
  #reported(
    from: NodeId,
    answer: {
      readonly kind: "reached" | "unreached";
      readonly nonce: number;
      readonly target: NodeId;
    },
  ): void {
    const member = this.#members.get(answer.target);
    const opinion = member?.asked.get(from);
    if (member === undefined || opinion?.nonce !== answer.nonce) return;
    opinion.verdict = answer.kind;
    if (answer.kind === "reached") this.#isAlive(member, false);
  }

  #shuffled<T>(list: readonly T[]): T[] {
    const left = [...list];
    const shuffled: T[] = [];
    while (left.length > 0) {
      shuffled.push(...left.splice(Math.floor(this.#ports.random() * left.length), 1));
    }
    return shuffled;
  }
}
