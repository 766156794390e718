/** The cluster in Sentinel's terms, with the addresses for either plaintext or TLS clients. */
import type { NodeId } from "@ferrite/raft";
import type { NodeConfig } from "../../../config/node-config.ts";
import { splitAddress } from "../../../engine/commands/arguments/host-and-port.ts";
import { memberTlsAddress } from "../../commands/cluster/topology.ts";
import type { MemberView, ReplicaView } from "../../../cluster/replica/replica-view.ts";
import type { SentinelView } from "../../../security/client/client-view.ts";
import type { ServerView } from "../../commands/server-view.ts";
import { announcedMembers } from "../../../engine/membership/regions.ts";

/** A node that has had no leader for this many election timeouts has lost the quorum. It allows for one split vote. */
export const LEADERLESS_ELECTION_TIMEOUTS_MAX = 4;

type WatchedReplica = Pick<ReplicaView, "members" | "leaderSilenceMs">;

/** Decides which member this node names as the master, and when it has lost the quorum. */
export class LeaderWatch {
  readonly #replica: WatchedReplica;
  readonly #leaderlessMsMax: number;
  /** At most one per connection, because a waiting query holds up its connection. */
  readonly #waiting = new Set<() => void>();
  /** Summed from ticks, so that a stall of this process does not count. A starting node has no quorum to lose. */
  #leaderlessMs = Infinity;

  constructor(replica: WatchedReplica, electionTimeoutMs: number) {
    this.#replica = replica;
    this.#leaderlessMsMax = LEADERLESS_ELECTION_TIMEOUTS_MAX * electionTimeoutMs;
  }

  /** The leader, if this node is in contact with it. */
  master(): MemberView | undefined {
    if (this.#replica.leaderSilenceMs() >= this.#leaderlessMsMax) return undefined;
    return this.#replica.members().find(({ isLeader, connected }) => isLeader && connected);
  }

  get isElecting(): boolean {
    return this.#leaderlessMs < this.#leaderlessMsMax && this.master() === undefined;
  }

  get hasLostQuorum(): boolean {
    return this.#leaderlessMs >= this.#leaderlessMsMax && this.#leaderlessMs !== Infinity;
  }

  /** Calls `done` when there is a master or the quorum is lost. The returned function cancels that. */
  afterElection(done: () => void): () => void {
    this.#waiting.add(done);
    return () => void this.#waiting.delete(done);
  }

  /** Returns true once for each loss of the quorum. */
  advance(elapsedMs: number): boolean {
    const hadQuorum = this.#leaderlessMs < this.#leaderlessMsMax;
    this.#leaderlessMs = this.master() === undefined ? this.#leaderlessMs + elapsedMs : 0;
    if (this.isElecting) return false;
    for (const done of this.#waiting) done();
    this.#waiting.clear();
    return hadQuorum && this.hasLostQuorum;
  }
}

export type SentinelRecord = Readonly<Record<string, string | number>>;

/** The Sentinel port that a connected member has announced, or null. */
export type SentinelPortOf = (member: NodeId, isTls: boolean) => number | null;

export interface TopologyParts {
  readonly server: ServerView;
  readonly config: NodeConfig;
  readonly leader: LeaderWatch;
  readonly portOf: SentinelPortOf;
}

export class Topology implements SentinelView {
  readonly masterName: string;
  readonly leader: LeaderWatch;
  readonly #parts: TopologyParts;
  readonly #isTls: boolean;

  constructor(parts: TopologyParts, isTls: boolean) {
    this.masterName = parts.config.sentinelMasterName;
    this.leader = parts.leader;
    this.#parts = parts;
    this.#isTls = isTls;
  }

  /** Where a member serves data. Redis writes an unknown address as `?` and 0. */
  addressOf(member: MemberView | undefined): { readonly ip: string; readonly port: number } {
    if (member === undefined) return { ip: "?", port: 0 };
    const tlsAddress = this.#isTls ? memberTlsAddress(this.#parts.server, member.id) : null;
    const { host, port } = splitAddress(tlsAddress ?? member.clientAddress);
    return { ip: host, port };
  }

  /** A node ID in the form of a Redis run ID: 40 hexadecimal digits. */
  runIdOf(id: NodeId): string {
    return id.replaceAll("-", "").padEnd(40, "0");
  }

  master(): SentinelRecord {
    const { server, config } = this.#parts;
    const members = this.#members();
    const master = this.leader.master();
    return {
      name: this.masterName,
      ...this.addressOf(master),
      runid: master === undefined ? "" : this.runIdOf(master.id),
      flags: flagsOf("master", master !== undefined),
      "role-reported": "master",
      "down-after-milliseconds": config.electionTimeoutMs,
      "config-epoch": server.replica.term(),
      "num-slaves": members.length - 1,
      "num-other-sentinels": members.length - 1,
      quorum: Math.floor(members.filter(({ learner }) => !learner).length / 2) + 1,
    };
  }

  replicas(): SentinelRecord[] {
    const { replica } = this.#parts.server;
    const master = this.leader.master();
    const masterAddress = this.addressOf(master);
    const others = this.#members().filter(({ id }) => id !== master?.id);
    return others.map((member) => {
      const { ip, port } = this.addressOf(member);
      const isUp = member.connected && master !== undefined;
      return {
        name: `${ip}:${port}`,
        ip,
        port,
        runid: this.runIdOf(member.id),
        flags: flagsOf("slave", isUp),
        "role-reported": "slave",
        "master-link-status": isUp ? "ok" : "err",
        "master-host": masterAddress.ip,
        "master-port": masterAddress.port,
        "slave-priority": member.learner ? 0 : 100,
        "slave-repl-offset": member.isSelf ? replica.appliedIndex() : (member.matchIndex ?? 0),
      };
    });
  }

  sentinels(): SentinelRecord[] {
    return this.#members().flatMap((member) => {
      const port = member.isSelf ? null : this.#parts.portOf(member.id, this.#isTls);
      if (port === null) return [];
      const runid = this.runIdOf(member.id);
      const { ip } = this.addressOf(member);
      return [{ name: runid, ip, port, runid, flags: flagsOf("sentinel", member.connected) }];
    });
  }

  masterSummary(): string {
    const master = this.leader.master();
    const { ip, port } = this.addressOf(master);
    const { length } = this.#members();
    const status = master === undefined ? "sdown" : "ok";
    return `name=${this.masterName},status=${status},address=${ip}:${port},slaves=${length - 1},sentinels=${length}`;
  }

  #members(): readonly MemberView[] {
    return announcedMembers(this.#parts.server.replica.members());
  }
}

function flagsOf(role: string, isUp: boolean): string {
  return isUp ? role : `s_down,${role},disconnected`;
}
