/**
 * The membership state of peer links: members, removed nodes and join requests. Production exchanges it in each link's
 * handshake (packages/node/src/cluster/transport). Here, nodes poll their reachable peers a few times per second.
 */
import type {
  JoinRequest,
  LinkedMembers,
  MemberLinks,
  MemberRecord,
} from "@ferrite/node/simulation";
import type { Scheduler } from "../scheduler.ts";
import type { VirtualNetwork } from "../virtual-network.ts";

const POLL_MS = 250;

/** One process of a node. */
export interface LinkedLife {
  readonly nodeId: string;
  readonly schedule: Pick<Scheduler, "after">;
  readonly self: () => MemberRecord;
  /** Whether the node is in its own member table. If not, it sends join requests. */
  readonly isMember: () => boolean;
}

const REMOVED_TEXT = "a member says that this disk was removed";

export class SimLinks {
  readonly #network: VirtualNetwork;
  readonly #lives: Map<string, Life> = new Map();

  constructor(network: VirtualNetwork) {
    this.#network = network;
    this.#network.mayLink = (left, right) => this.#mayLink(left, right);
  }

  /** Registers a new process, until `detach`. */
  attach(life: LinkedLife): MemberLinks {
    const own = new Life(life, (peer) => this.levelOf(life.nodeId, peer));
    this.#lives.set(life.nodeId, own);
    const poll = (): void => {
      this.#poll(own);
      life.schedule.after(POLL_MS, poll);
    };
    life.schedule.after(POLL_MS, poll);
    return own;
  }

  detach(nodeId: string): void {
    this.#lives.delete(nodeId);
  }

  /** The feature level from a peer's handshake, or null without a link. */
  levelOf(nodeId: string, peer: string): number | null {
    if (!this.#network.isLinked(nodeId, peer)) return null;
    return this.#lives.get(peer)?.life.self().featureLevel ?? null;
  }

  #mayLink(left: string, right: string): boolean {
    const isRemoved = (by: string, id: string): boolean =>
      this.#lives.get(by)?.linked?.removed.includes(id) ?? false;
    return !isRemoved(left, right) && !isRemoved(right, left);
  }

  #poll(own: Life): void {
    const { nodeId, isMember, self } = own.life;
    const { priority: _own, ...record } = self();
    const request = { ...record, region: "", hasJoinToken: false };
    for (const [otherId, other] of this.#lives) {
      if (other === own || !this.#network.isReachable(nodeId, otherId)) continue;
      if (other.linked?.removed.includes(nodeId) === true) own.tellRemoved(REMOVED_TEXT);
      else if (!isMember() && isWelcome(other.linked, request.name)) other.observe(request);
    }
  }
}

function isWelcome(linked: LinkedMembers | null, name: string): boolean {
  if (linked === null) return false;
  return linked.welcome === "anybody" || linked.welcome.includes(name);
}

class Life implements MemberLinks {
  readonly life: LinkedLife;
  readonly featureLevelOf: (id: string) => number | null;
  linked: LinkedMembers | null = null;
  #onJoinRequest: (request: JoinRequest) => void = () => {};
  #onRemoved: (text: string) => void = () => {};

  constructor(life: LinkedLife, featureLevelOf: (id: string) => number | null) {
    this.life = life;
    this.featureLevelOf = featureLevelOf;
  }

  setMembers(linked: LinkedMembers): void {
    this.linked = linked;
  }

  onJoinRequest(listener: (request: JoinRequest) => void): void {
    this.#onJoinRequest = listener;
  }

  onRemoved(listener: (text: string) => void): void {
    this.#onRemoved = listener;
  }

  observe(request: JoinRequest): void {
    // Simulate the link's latency.
    this.life.schedule.after(1, () => this.#onJoinRequest(request));
  }

  tellRemoved(text: string): void {
    this.life.schedule.after(1, () => this.#onRemoved(text));
  }
}
