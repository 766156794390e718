/** The inputs and possible steps of the leader's membership driver. */
import type { Configuration, NodeId, PeerProgress, RaftStatus } from "@ferrite/raft";
import type { LeaderMemberWrite } from "./member-writes.ts";
import type { MembersTable } from "./members-table.ts";

export type DriverStep =
  /** Append a leader entry. */
  | { readonly step: "write"; readonly write: LeaderMemberWrite }
  | { readonly step: "raise"; readonly level: number }
  | { readonly step: "configure"; readonly configuration: Configuration }
  /** Transfer leadership; the next leader continues the change. */
  | { readonly step: "handOver" };

export interface DriverFacts {
  /** The applied state. */
  readonly members: MembersTable;
  /** The status of this node, which is the leader, with the latest configuration. */
  readonly status: RaftStatus;
  /** For measuring durations. */
  readonly monotonicMs: number;
  /** The cluster time, as in log entries. */
  readonly timeMs: number;
  readonly electionTimeoutMs: number;
  /** The highest feature level of this version. */
  readonly supportedLevel: number;
  connected(id: NodeId): boolean;
  /** The feature level that a node has announced; null if it is not connected. */
  levelOf(id: NodeId): number | null;
}

export class DriverView {
  readonly facts: DriverFacts;

  constructor(facts: DriverFacts) {
    this.facts = facts;
  }

  get members(): MembersTable {
    return this.facts.members;
  }

  get selfId(): NodeId {
    return this.facts.status.id;
  }

  /** The latest configuration, committed or not. */
  get configuration(): Configuration {
    return this.facts.status.configuration;
  }

  progressOf(id: NodeId): PeerProgress | undefined {
    return this.facts.status.progress.get(id);
  }

  /** The leader has heard from the node within the last election timeout. */
  isActive(id: NodeId): boolean {
    return id === this.selfId || this.progressOf(id)?.active === true;
  }

  isConnected(id: NodeId): boolean {
    return id === this.selfId || this.facts.connected(id);
  }

  /** The node is certainly running. */
  isAlive(id: NodeId): boolean {
    return this.isActive(id) && this.isConnected(id);
  }

  /** The node is neither active nor connected. */
  isGone(id: NodeId): boolean {
    return !this.isActive(id) && !this.isConnected(id);
  }

  /**
   * Null if a quorum of these voters is in contact with the leader; otherwise the reason for refusing. A lost link
   * counts at once, because a recently active node may have died, and a configuration cannot be undone.
   */
  quorumLoss(voters: readonly NodeId[]): string | null {
    const inContact = voters.filter((id) => this.isAlive(id)).length;
    const majority = Math.floor(voters.length / 2) + 1;
    if (inContact >= majority) return null;
    return (
      `would lose quorum: of the ${voters.length} voters that there would be ${inContact} are in contact with the leader, ` +
      `and it takes ${majority}`
    );
  }
}
