/**
 * The wall clock that this node uses as leader: its own, unless that is far from the voters' median. Cluster time never goes backwards, so
 * a leader whose clock was a year ahead would expire every key with a TTL and leave the time there.
 *
 * Nodes exchange their wall clocks and extrapolate them with their monotonic clocks. With an even count the lower median is used, because
 * time can catch up but cannot be taken back.
 */
import type { NodeId } from "@ferrite/raft";
import type { Clock } from "./logical-clock.ts";
import type { Transport } from "../transport.ts";
import type { StateMachine } from "../../../engine/state-machine/state-machine.ts";

/** A clock within this distance of the median is used unchanged. It exceeds any message delay, unless a node stalls. */
export const CLOCK_OFFSET_MS_MAX = 10_000;
const REPORT_INTERVAL_MS = 10_000;
/** A comparison stays valid for this much wall-clock time. A node whose clock steps by more notifies the others at once. */
const COMPARED_MS = 1000;

type Member = { readonly nodeId: NodeId; readonly machine: Pick<StateMachine, "configuration"> };

/** A peer's wall clock minus this node's monotonic clock, from its last two reports. A delayed report gives a smaller value. */
interface ClockReport {
  readonly lastMs: number;
  readonly beforeMs: number;
}

export class MajorityClock implements Clock {
  readonly #node: Member;
  readonly #clock: Clock;
  readonly #transport: Transport;
  readonly #reported = new Map<NodeId, ClockReport>();
  /** In local wall-clock time. */
  #comparedAtMs = -Infinity;
  #correctionMs = 0;
  /** Both clocks at the last broadcast. */
  #lastBroadcast = { wallMs: 0, monotonicMs: -Infinity };

  constructor(node: Member, clock: Clock, transport: Transport) {
    this.#node = node;
    this.#clock = clock;
    this.#transport = transport;
  }

  monotonicMs(): number {
    return this.#clock.monotonicMs();
  }

  /** Checks for a clock step here rather than at the next tick, because a single entry with the wrong time would do the damage. */
  nowMs(): number {
    const wallMs = this.#clock.nowMs();
    if (Math.abs(wallMs - this.#comparedAtMs) > COMPARED_MS) this.#compare(wallMs);
    return wallMs + this.#correctionMs;
  }

  heard(from: NodeId, wallMs: number): void {
    const lastMs = wallMs - this.monotonicMs();
    this.#reported.set(from, { lastMs, beforeMs: this.#reported.get(from)?.lastMs ?? lastMs });
    this.#comparedAtMs = -Infinity;
  }

  /** Called for a candidate that requests a vote. It may have just started, and must know the voters' clocks before it leads. */
  notify(peer: NodeId, wallMs: number = this.#clock.nowMs()): void {
    this.#transport.send(peer, { kind: "wallClock", wallMs: Math.max(0, Math.floor(wallMs)) });
  }

  tick(): void {
    const clock = this.#clock;
    const now = { wallMs: clock.nowMs(), monotonicMs: clock.monotonicMs() };
    const passedMs = now.monotonicMs - this.#lastBroadcast.monotonicMs;
    const wasSet = Math.abs(now.wallMs - this.#lastBroadcast.wallMs - passedMs) > COMPARED_MS;
    if (passedMs < REPORT_INTERVAL_MS && !wasSet) return;
    this.#lastBroadcast = now;
    const { nodeId, machine } = this.#node;
    const members = [...machine.configuration.voters, ...machine.configuration.learners];
    for (const id of members) if (id !== nodeId) this.notify(id, now.wallMs);
    for (const id of this.#reported.keys()) if (!members.includes(id)) this.#reported.delete(id);
  }

  #compare(wallMs: number): void {
    const monotonicMs = this.monotonicMs();
    const others = this.#node.machine.configuration.voters.flatMap((id) => {
      const reported = this.#reported.get(id);
      return reported === undefined
        ? []
        : [Math.max(reported.lastMs, reported.beforeMs) + monotonicMs];
    });
    const clocks = [wallMs, ...others].toSorted((one, other) => one - other);
    const offsetMs = clocks[(clocks.length - 1) >>> 1] - wallMs;
    this.#correctionMs = Math.abs(offsetMs) > CLOCK_OFFSET_MS_MAX ? offsetMs : 0;
    this.#comparedAtMs = wallMs;
  }
}
