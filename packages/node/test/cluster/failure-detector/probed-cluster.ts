/** The probers of many nodes on virtual time, with datagrams that are delayed, lost or blocked. */
import type { MemberHealth } from "../../../src/cluster/replica/members/liveness-view.ts";
import type { ProbeMessage } from "../../../src/cluster/failure-detector/message.ts";
import {
  Prober,
  type FollowedLeader,
  type ProberOptions,
} from "../../../src/cluster/failure-detector/prober.ts";

export interface ProbedNode {
  readonly id: string;
  readonly prober: Prober;
  /** Bytes received from each peer on its link, or null without a link. */
  readonly link: Map<string, number | null>;
  leader: FollowedLeader | null;
  isStopped: boolean;
  sent: number;
  readonly changes: { readonly atMs: number; readonly id: string; readonly health: MemberHealth }[];
  readonly leaderSuspectedMs: number[];
}

interface Event {
  readonly atMs: number;
  readonly run: () => void;
}

export const OPTIONS: ProberOptions = { linkQuietMs: 150, leaderSilenceMsMin: 167 };

/** A healthy leader is normally silent for no longer than this. */
export const QUIET_MS = 75;

const HEARTBEAT_MS = 50;
/** The longest that an idle node sleeps (see Ticker). */
const IDLE_SLEEP_MS_MAX = 100;

export class ProbedCluster {
  readonly nodes: readonly ProbedNode[];
  nowMs = 0;
  latencyMs = 0.3;
  lossRate = 0;
  /** The blocked directions, as "from to". */
  readonly cut: Set<string> = new Set();
  /** Pending events, sorted by time. */
  readonly #events: Event[] = [];
  #random: () => number;

  constructor(size: number, seed = 1) {
    let state = seed;
    this.#random = () => {
      state = (Math.imul(state, 1_103_515_245) + 12_345) & 0x7fff_ffff;
      return (state >>> 8) / 2 ** 23;
    };
    this.nodes = Array.from({ length: size }, (_, index) => this.#node(nodeId(index)));
    const ids = this.nodes.map(({ id }) => id);
    for (const node of this.nodes) {
      node.prober.setMembers(ids);
      for (const id of ids) if (id !== node.id) node.link.set(id, 1);
      this.#at(this.#random() * 200, () => this.#tick(node));
    }
  }

  /** Advances virtual time. */
  run(forMs: number): void {
    const endMs = this.nowMs + forMs;
    while ((this.#events.at(0)?.atMs ?? Infinity) <= endMs) {
      const { atMs, run } = this.#events.shift()!;
      this.nowMs = atMs;
      run();
    }
    this.nowMs = endMs;
  }

  /** Pauses the process. Its links stay open. */
  stop(node: ProbedNode): void {
    node.isStopped = true;
  }

  resume(node: ProbedNode): void {
    node.isStopped = false;
  }

  /** Kills the process, which closes its links. */
  kill(node: ProbedNode): void {
    node.isStopped = true;
    for (const other of this.nodes) if (other !== node) other.link.set(node.id, null);
  }

  /** Makes every node receive data from this leader and follow it. */
  lead(leader: ProbedNode): void {
    for (const node of this.nodes) {
      node.leader = node === leader ? null : { id: leader.id, silenceMs: 0, quietMs: QUIET_MS };
      node.link.set(leader.id, (node.link.get(leader.id) ?? 0) + 1);
    }
  }

  /** Keeps heartbeats flowing between the leader and the others while both ends run. */
  beat(leader: ProbedNode): void {
    for (const node of this.nodes) {
      if (node === leader || node.isStopped || leader.isStopped) continue;
      node.link.set(leader.id, (node.link.get(leader.id) ?? 0) + 1);
      leader.link.set(node.id, (leader.link.get(node.id) ?? 0) + 1);
    }
    this.#at(HEARTBEAT_MS, () => this.beat(leader));
  }

  healthSeenBy(node: ProbedNode, of: ProbedNode): MemberHealth | undefined {
    return node.prober.member(of.id)?.health;
  }

  #node(id: string): ProbedNode {
    const node: ProbedNode = {
      id,
      link: new Map(),
      leader: null,
      isStopped: false,
      sent: 0,
      changes: [],
      leaderSuspectedMs: [],
      prober: new Prober(OPTIONS, {
        self: id,
        send: (to, message) => {
          node.sent++;
          this.#send(id, to, message);
        },
        heardBytes: (from) => node.link.get(from) ?? null,
        leader: () => node.leader,
        random: () => this.#random(),
        changed: (member, health) => node.changes.push({ atMs: this.nowMs, id: member, health }),
        leaderSuspected: () => {
          node.leaderSuspectedMs.push(this.nowMs);
          node.leader = null;
        },
      }),
    };
    return node;
  }

  #tick(node: ProbedNode): void {
    // A paused node runs its tick as soon as it resumes.
    const wantedMs = node.isStopped ? 1 : node.prober.tick(this.nowMs);
    const isPrompt = node.isStopped || node.prober.isWaiting;
    this.#at(isPrompt ? wantedMs : IDLE_SLEEP_MS_MAX, () => this.#tick(node));
  }

  #send(from: string, to: string, message: ProbeMessage): void {
    if (this.cut.has(`${from} ${to}`) || this.#random() < this.lossRate) return;
    const receiver = this.nodes.find(({ id }) => id === to);
    if (receiver !== undefined) {
      this.#at(this.latencyMs * (1 + this.#random()), () => this.#deliver(receiver, from, message));
    }
  }

  /** Datagrams for a paused node are queued. */
  #deliver(receiver: ProbedNode, from: string, message: ProbeMessage): void {
    if (receiver.isStopped) this.#at(1, () => this.#deliver(receiver, from, message));
    else receiver.prober.receive(from, message, this.nowMs);
  }

  #at(inMs: number, run: () => void): void {
    const atMs = this.nowMs + inMs;
    const before = this.#events.findLastIndex((event) => event.atMs <= atMs);
    this.#events.splice(before + 1, 0, { atMs, run });
  }
}

function nodeId(index: number): string {
  return `00000000-0000-4000-8000-${index.toString(16).padStart(12, "0")}`;
}
