/**
 * The wall clock by which this node leads: its own, unless that is far from what the voters' clocks say. The cluster's time never runs
 * back, so one leader whose clock is a year ahead would end every key that expires, and keep the time there.
 *
 * All nodes tell each other what their clocks show, and let that run on by their own monotonic ones. The middle one counts; of two in
 * the middle the earlier, since time can be made up for and not taken back.
 */
import type { NodeId } from "@ferrite/raft";
import type { Clock } from "./logical-clock.ts";

/** So far from the middle one a clock is taken as it is. More than a message is late by, unless a node stands still. */
export const CLOCK_OFFSET_MS_MAX = 10_000;
const TELL_INTERVAL_MS = 10_000;
/** What was compared holds for so long by the wall clock. Who finds it set by more tells the others at once. */
const COMPARED_MS = 1000;

export interface MajorityClockPorts {
  readonly nodeId: NodeId;
  readonly clock: Clock;
  /** All members, and those of them that vote. */
  members(): readonly NodeId[];
  voters(): readonly NodeId[];
  /** Does nothing for who is not connected, or of a version that does not know of it. */
  tell(to: NodeId, wallMs: number): void;
}

/** A wall clock less this node's monotonic one, as it was told last and before. A message that is late makes it smaller. */
interface Told {
  readonly lastMs: number;
  readonly beforeMs: number;
}

export class MajorityClock implements Clock {
  readonly #ports: MajorityClockPorts;
  readonly #told = new Map<NodeId, Told>();
  /** By the own wall clock. */
  #comparedAtMs = -Infinity;
  #correctionMs = 0;
  /** Both clocks when all were told last. */
  #toldAll = { wallMs: 0, monotonicMs: -Infinity };

  constructor(ports: MajorityClockPorts) {
    this.#ports = ports;
  }

  monotonicMs(): number {
    return this.#ports.clock.monotonicMs();
  }

  /** A jump is noticed here and not at the next tick: one entry that is stamped with it would do. */
  nowMs(): number {
    const wallMs = this.#ports.clock.nowMs();
    if (Math.abs(wallMs - this.#comparedAtMs) > COMPARED_MS) this.#compare(wallMs);
    return wallMs + this.#correctionMs;
  }

  heard(from: NodeId, wallMs: number): void {
    const lastMs = wallMs - this.monotonicMs();
    this.#told.set(from, { lastMs, beforeMs: this.#told.get(from)?.lastMs ?? lastMs });
    this.#comparedAtMs = -Infinity;
  }

  /** To who asks for this node's vote: it may have just started, and is to know before it leads. */
  tell(peer: NodeId): void {
    this.#ports.tell(peer, this.#ports.clock.nowMs());
  }

  tick(): void {
    const { clock, nodeId } = this.#ports;
    const now = { wallMs: clock.nowMs(), monotonicMs: clock.monotonicMs() };
    const passedMs = now.monotonicMs - this.#toldAll.monotonicMs;
    const wasSet = Math.abs(now.wallMs - this.#toldAll.wallMs - passedMs) > COMPARED_MS;
    if (passedMs < TELL_INTERVAL_MS && !wasSet) return;
    this.#toldAll = now;
    const members = this.#ports.members();
    for (const id of members) if (id !== nodeId) this.#ports.tell(id, now.wallMs);
    for (const id of this.#told.keys()) if (!members.includes(id)) this.#told.delete(id);
  }

  #compare(wallMs: number): void {
    const monotonicMs = this.monotonicMs();
    const others = this.#ports.voters().flatMap((id) => {
      const told = this.#told.get(id);
      return told === undefined ? [] : [Math.max(told.lastMs, told.beforeMs) + monotonicMs];
    });
    const clocks = [wallMs, ...others].toSorted((one, other) => one - other);
    const offsetMs = clocks[(clocks.length - 1) >>> 1] - wallMs;
    this.#correctionMs = Math.abs(offsetMs) > CLOCK_OFFSET_MS_MAX ? offsetMs : 0;
    this.#comparedAtMs = wallMs;
  }
}
