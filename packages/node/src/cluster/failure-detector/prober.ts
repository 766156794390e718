/**
 * Who of the members answers. Pure: time is handed in, and what is to be sent goes out through a port.
 *
 *   turn by turn        ping ────────────> member          one every TURN_MS at most, and only whose link says nothing
 *   leader, when quiet  <──────────── pong                 what came on its link counts too
 *   no answer           ping again, and ask others ──ask(m)──> who ping it themselves
 *                       <──────── reached / unreached      so suspicion spreads by those who are asked
 *
 * A member is late when its answer takes much longer than its answers did so far (response-times.ts).
 */
import type { NodeId } from "@ferrite/raft";
import { isMissing, type MemberHealth } from "../../engine/commands/views/liveness-view.ts";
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
  /** May be lost; also when this node does not know where the member takes datagrams. */
  send(to: NodeId, message: ProbeMessage): void;
  /** See ProbeLinks. */
  heardBytes(member: NodeId): number | null;
  /** Whom this node follows; null: nobody. */
  leader(): FollowedLeader | null;
  /** In [0, 1). */
  random(): number;
  changed(member: NodeId, health: MemberHealth, before: MemberHealth): void;
  /** Neither this node nor others reach its leader, and its link is silent. Raft decides what that means. */
  leaderSuspected(leader: NodeId): void;
}

export interface FollowedLeader {
  readonly id: NodeId;
  /** For how long nothing of it came on its link, */
  readonly silenceMs: number;
  /** and how much of that is usual now. Behind it the leader is pinged. */
  readonly quietMs: number;
}

export interface ProberOptions {
  /** A member whose link was speaking is pinged when nothing came for so long. */
  readonly linkQuietMs: number;
  /** A leader is not given up before it was silent for so long. */
  readonly leaderSilenceMsMin: number;
}

export class Prober {
  readonly #ports: ProberPorts;
  readonly #options: ProberOptions;
  readonly #members = new Map<NodeId, WatchedMember>();
  /** Whose turn it is next, from the end. */
  #turns: NodeId[] = [];
  #nextTurnMs = 0;
  #nextLinksMs = 0;
  #expectedMs: number | null = null;
  #isWaiting = false;
  #nonce: number;

  constructor(options: ProberOptions, ports: ProberPorts) {
    this.#options = options;
    this.#ports = ports;
    // Answers to an earlier life of this node fit to no question of this one.
    this.#nonce = Math.floor(ports.random() * 2 ** 47);
  }

  /** All but this node. */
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

  /** An answer is outstanding: `tick` is to be called when it wants to be. Otherwise a quarter of a second does not matter. */
  get isWaiting(): boolean {
    return this.#isWaiting;
  }

  /** Time has passed. Returns after how many ms it wants to be called again. */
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

  /** A datagram that was found to be the member's own. */
  receive(from: NodeId, { kind, nonce, target }: ProbeMessage, nowMs: number): void {
    const member = this.#members.get(from);
    if (member === undefined) return;
    member.spokeAtMs = nowMs;
    switch (kind) {
      case "ping":
        this.#ports.send(from, { kind: "pong", nonce, target: this.#ports.self });
        // One that is back need not wait for its turn.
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
        this.#told(from, { kind, nonce, target });
    }
  }

  // ---- whom to ask, and when ------------------------------------------------------------------------------------

  /** What came while this node stood still is there and only not read yet: that is no silence of the others. */
  #forgiveOwnPause(nowMs: number): void {
    const pauseMs = this.#expectedMs === null ? 0 : nowMs - this.#expectedMs;
    if (pauseMs <= OWN_PAUSE_MS) return;
    for (const member of this.#members.values()) {
      if (member.silentSinceMs !== null) member.silentSinceMs += pauseMs;
    }
  }

  /** A process that is gone, or hangs all at once, need not wait for its turn. */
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
      // Others may not have heard the question, or not have known yet.
      if (next.health === "suspected") this.#askOthers(next, nowMs);
    }
    const newcomers = [...this.#members.values()].filter(({ times, silentSinceMs }) => {
      return !times.isWellKnown && silentSinceMs === null;
    });
    for (const member of newcomers.slice(0, NEWCOMERS_PER_TURN)) this.#ping(member, nowMs);
  }

  /** Null when the links of all others tell enough. */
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

  /** Returns when to look again: soon, as what is usual changes with the first client that waits for the leader. */
  #watchLeader(nowMs: number): number {
    const leader = this.#ports.leader();
    const member = leader === null ? undefined : this.#members.get(leader.id);
    if (leader === null || member === undefined || member.silentSinceMs !== null) return Infinity;
    // An answer is as good as a heartbeat.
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

  // ---- a member that is silent ----------------------------------------------------------------------------------

  #look(member: WatchedMember, nowMs: number): void {
    if (this.#hasSpokenOnLink(member)) {
      member.linkSpokeAtMs = nowMs;
      this.#isAlive(member, false);
      return;
    }
    const isLate = member.isLate(nowMs);
    if (isLate) {
      this.#tellAskers(member, "unreached");
      this.#judge(member, nowMs);
    }
    if (nowMs >= member.repeatAtMs && this.#isPressing(member, nowMs)) {
      this.#ping(member, nowMs);
      this.#askOthers(member, nowMs);
    }
  }

  /** Is it looked at closely? In its turn only when it was silent for long, or when its datagrams do not come anyway. */
  #isPressing({ silentSinceMs, isBlocked }: WatchedMember, nowMs: number): boolean {
    return silentSinceMs !== null && !isBlocked && nowMs - silentSinceMs < REPEATS_FOR_MS;
  }

  #hasSpokenOnLink(member: WatchedMember): boolean {
    const bytes = this.#ports.heardBytes(member.id);
    const hasSpoken = bytes !== null && bytes !== member.linkBytes;
    member.linkBytes = bytes;
    return hasSpoken;
  }

  #judge(member: WatchedMember, nowMs: number): void {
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
   * Does this node hear no datagrams at all? So it is when somebody's link speaks who answers no ping, and nobody else has
   * sent one either. Then silence says nothing.
   */
  #isDeaf(silent: WatchedMember, sinceMs: number): boolean {
    const others = [...this.#members.values()].filter((member) => member !== silent);
    if (others.some(({ spokeAtMs }) => spokeAtMs >= sinceMs)) return false;
    return others.some(({ linkSpokeAtMs }) => linkSpokeAtMs >= sinceMs);
  }

  /** So many others make a majority with this node; of a large cluster AGREEING_MAX will do. */
  #agreeingMin(): number {
    return Math.min(AGREEING_MAX, Math.floor((this.#members.size + 1) / 2));
  }

  #isAlive(member: WatchedMember, byDatagram: boolean): void {
    if (member.silentSinceMs !== null) {
      this.#tellAskers(member, "reached");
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

  // ---- second opinions ------------------------------------------------------------------------------------------

  #askOthers(member: WatchedMember, nowMs: number): void {
    // One more each time: so everybody hears of it soon, also in a large cluster.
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
      // Whether it could have answered shows whether this node hears anything.
      const asked = this.#members.get(id);
      if (asked !== undefined && asked.silentSinceMs === null) this.#ping(asked, nowMs);
    }
  }

  /** Another node does not hear `target`, and wants to know whether this one does. */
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
    else if (member.isLate(nowMs)) this.#tellAskers(member, "unreached");
  }

  #tellAskers(member: WatchedMember, kind: "reached" | "unreached"): void {
    for (const [asker, nonce] of member.askers) {
      this.#ports.send(asker, { kind, nonce, target: member.id });
    }
    member.askers.clear();
  }

  /** An answer counts when it was asked for, and only as long as it matters. */
  #told(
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
