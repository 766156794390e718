/** Gossip agents of many members in one process, on the in-memory network and virtual time. */
import { GossipAgent } from "../../../../src/cluster/gossip/gossip-agent.ts";
import type { MemberFacts } from "../../../../src/cluster/replica/members/gossip-view.ts";
import type { IntroducedMember } from "../../../../src/engine/membership/membership-ports.ts";
import { MemoryHub, type MemoryNetwork } from "./memory-network.ts";
import { seededRandom } from "./seeded-random.ts";
import { VirtualClock } from "./virtual-clock.ts";

export interface SimulatedMember {
  readonly id: string;
  readonly name: string;
  readonly agent: GossipAgent;
  readonly network: MemoryNetwork;
  facts: MemberFacts;
}

export class SimulatedCluster {
  readonly clock = new VirtualClock();
  readonly members: SimulatedMember[] = [];
  readonly #hub: MemoryHub;
  readonly #random: () => number;

  constructor(size: number, seed = 1) {
    this.#random = seededRandom(seed);
    this.#hub = new MemoryHub({ clock: this.clock, random: this.#random });
    for (let at = 1; at <= size; at++) this.members.push(this.#newMember(at));
    this.introduce(this.members);
  }

  /** Gives each member the list of the others. */
  introduce(members: readonly SimulatedMember[]): void {
    for (const { id, agent } of members) {
      agent.follow(introduced(members.filter((member) => member.id !== id)));
    }
  }

  /** Whether every member has the current facts of all others. */
  isAgreed(among: readonly SimulatedMember[] = this.members): boolean {
    return among.every(({ id, agent }) => {
      const heard = new Map(agent.heard().map((each) => [each.id, each.facts?.appliedIndex]));
      return among.every(
        (other) => other.id === id || heard.get(other.id) === other.facts.appliedIndex,
      );
    });
  }

  received(): { readonly messages: number; readonly bytes: number } {
    let messages = 0;
    let bytes = 0;
    for (const { network } of this.members) {
      messages += network.counters.messagesReceived;
      bytes += network.counters.bytesReceived;
    }
    return { messages, bytes };
  }

  #newMember(at: number): SimulatedMember {
    const name = `node${at}`;
    const id = `00000000-0000-4000-8000-${String(at).padStart(12, "0")}`;
    const agent: GossipAgent = new GossipAgent(
      { id, incarnation: 1 },
      {
        clock: this.clock,
        random: this.#random,
        wantFacts: () => agent.publishFacts(member.facts),
        changed: () => undefined,
      },
    );
    const network = this.#hub.open(agent);
    agent.begin(network);
    const member = { id, name, agent, network, facts: factsOf(name) };
    return member;
  }
}

export function introduced(members: readonly SimulatedMember[]): readonly IntroducedMember[] {
  return members.map(({ id, name, network }) => {
    return { id, name, introduction: { key: network.key, proof: "", address: "127.0.0.1:7946" } };
  });
}

/** The facts of a typical node. */
export function factsOf(name: string, appliedIndex = 1_000_000): MemberFacts {
  return {
    name,
    version: "0.1.0",
    featureLevel: 2,
    role: "follower",
    appliedIndex,
    load: { clients: 50, operationsPerSecond: 20_000, usedBytes: 200_000_000 },
    certificateDaysLeft: 364,
    addresses: {
      client: `${name}.ferrite.example:6379`,
      clientTls: `${name}.ferrite.example:6380`,
      peer: `${name}.ferrite.example:16379`,
      http: `${name}.ferrite.example:8080`,
    },
  };
}
