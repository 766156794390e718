/** The context that all parts of the shard service share: this node's replica, settings and ports. */
import { claimsOf, type ShardActor, type ShardRecord } from "../../engine/shards/shard-state.ts";
import {
  isolationRule,
  FIRST_SHARD,
  joinedShards,
  type IsolationRule,
  type ShardMember,
} from "../../engine/shards/slot-map.ts";
import type { GroupReport, GroupStatus } from "../../engine/shards/map-changes.ts";
import {
  encodeShardWrite,
  type ShardWrite,
} from "../../engine/state-machine/shards/shard-writes.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import type { InternalOutcome } from "../replica/context/internal-client.ts";
import type { Replica } from "../replica/replica.ts";
import type { HintPorts, SharedRevisions } from "./leader-hints.ts";
import type { ShardLinks } from "./shard-links.ts";
import type { KnownState } from "./shard-requests.ts";
import { runTask, wait, type Task } from "./task.ts";

export interface ShardOptions {
  /** The cluster ID of this Raft group. */
  readonly clusterId: string;
  /** The settings `shard-id`, `first-shard` and `shards`. With `first-shard-file`, `firstShard` changes over time. */
  readonly shardId: number;
  readonly firstShard: readonly { readonly name: string; readonly address: string }[];
  readonly shards: number;
  /** This node's configuration has `acl-isolated-shards serve`. */
  readonly choosesServe?: boolean;
  /** The largest record that fits into a log entry and into a frame between nodes. */
  readonly recordBytesMax: number;
  /** By default `CHANGED_KEYS_MAX`. */
  readonly changedKeysMax?: number;
  /** A value that takes more memory is moved in chunks of about this size. By default `BATCH_BYTES_MAX`. */
  readonly chunkBytes?: number;
}

export interface ShardPorts {
  /** Null without peer certificates. */
  readonly links: ShardLinks | null;
  readonly logger: ServerLogger;
  readonly view: HintPorts["replica"];
  /** Without a plaintext port, `client-announce` is the TLS address, including any port mapping. */
  readonly hasPlaintextPort: boolean;
  /** The `region` setting, which can change. */
  readonly region: string;
  random(): number;
  /** Returns a function that cancels the timer. */
  after(delayMs: number, run: () => void): () => void;
  defer(run: () => void): void;
  monotonicMs(): number;
  /** Called when this node has admitted a group through its node `name`. */
  shardJoined(shardId: number, name: string): void;
  /** Whether this node, or a member that is connected to it, has a Sentinel port. */
  hasSentinelPort(nodeId: string): boolean;
  /** Whether `member-join` is `auto`. */
  joinsAnybody(): boolean;
  /** The error of a write that needs memory, or null. */
  memoryRefusal(): string | null;
}

export class ShardNode {
  readonly replica: Replica;
  readonly options: ShardOptions;
  readonly ports: ShardPorts;
  /** The node has its first users and has caught up once. Until then it replies to other shards only with votes. */
  isServing = false;

  constructor(replica: Replica, options: ShardOptions, ports: ShardPorts) {
    this.replica = replica;
    this.options = options;
    this.ports = ports;
  }

  get record(): ShardRecord | null {
    return this.replica.machine.shards.record;
  }

  /** The group's shard record, or null if the group was restored from a backup and has not rejoined the cluster yet. */
  get linkedRecord(): ShardRecord | null {
    const { record } = this;
    return record?.clusterId === this.options.clusterId ? record : null;
  }

  /**
   * The log overrides the setting, but a node that is configured with a nonzero `shard-id` never serves as shard 0 (the
   * "first shard").
   */
  get shardId(): number {
    const id = this.record?.id ?? FIRST_SHARD;
    return id === FIRST_SHARD ? this.options.shardId : id;
  }

  /** A group that has not joined, or has been excluded, depends on the first shard. */
  get isolationRule(): IsolationRule {
    const { linkedRecord: record, replica } = this;
    if (record === null || record.id !== this.shardId || record.excludedIndex !== undefined)
      return "refuse";
    return isolationRule(record.map, replica.machine.settings.current.isolatedShards);
  }

  knownState(): KnownState {
    const { linkedRecord: record, replica } = this;
    return {
      known: record && {
        first: record.map.shards[0].clusterId!,
        map: record.map.revision,
        users: replica.machine.users.revision,
        definitions: record.definitionsRevision,
      },
      settingsRevision: record?.settingsRevision ?? -1,
    };
  }

  get isStopped(): boolean {
    return this.replica.service.isStopped;
  }

  get isLeader(): boolean {
    return !this.isStopped && this.replica.role() === "leader";
  }

  report(): GroupReport {
    const { record, replica } = this;
    const { learners } = replica.machine.configuration;
    const rankOf = ({ id }: ShardMember): number => Number(learners.includes(id));
    const members = replica.members.table
      .all()
      .map(({ record: { id, name, peerAddress, clientAddress, tlsAddress } }) => ({
        id,
        name,
        peerAddress,
        clientAddress,
        ...(this.ports.hasPlaintextPort && tlsAddress !== null ? { tlsAddress } : {}),
      }))
      .toSorted((one, other) => rankOf(one) - rankOf(other));
    return {
      id: this.shardId,
      clusterId: this.options.clusterId,
      members,
      membersIndex: replica.machine.appliedIndex,
      lineage: record?.map.lineage ?? null,
      owned: record?.owned ?? [],
      status: this.#status(),
    };
  }

  /** See `ShardsView.sentinelRefusal`. */
  sentinelRefusal(): string | null {
    if (this.record !== null) return null;
    const names = this.replica.members.table
      .all()
      .flatMap(({ record: { id, name } }) => (this.ports.hasSentinelPort(id) ? name : []));
    if (names.length === 0) return null;
    return (
      `ERR sharding ends service for Sentinel clients permanently, and a Sentinel port is set on ${names.join(", ")}; ` +
      "switch the clients to cluster mode, then remove the ports or confirm with " +
      "`ferrite shard add --end-sentinel` (FERRITE.SHARD ADD ENDSENTINEL)"
    );
  }

  /** Requires a sharded cluster. */
  sharedRevisions(): SharedRevisions {
    const { users, settings } = this.replica.machine;
    const { id, map, definitionsRevision, settingsRevision } = this.record!;
    const ofSettings = id === FIRST_SHARD ? settings.revision : settingsRevision;
    return {
      first: map.shards[0].clusterId!,
      revisions: [
        users.revision,
        definitionsRevision,
        ...(ofSettings === undefined ? [] : [ofSettings]),
      ],
    };
  }

  #status(): GroupStatus {
    const { record, linkedRecord } = this;
    const shards = (record === null ? [] : joinedShards(record.map)).map(({ id, members }) => ({
      id,
      names: members.map(({ name }) => name),
    }));
    return {
      level: this.replica.members.featureLevel(),
      isRestored: record !== linkedRecord || record?.repair?.isRestored === true,
      known: record && { nextMoveId: record.map.nextMoveId, shards },
      claims: linkedRecord && claimsOf(linkedRecord),
    };
  }

  /** See `MembersTable.awaitsRaise`. */
  get awaitsRaise(): boolean {
    return this.replica.members.table.awaitsRaise;
  }

  run<Result>(task: Task<Result>, done: (result: Result) => void = () => undefined): void {
    runTask(task, (run) => this.ports.defer(run), done);
  }

  propose(write: ShardWrite, actor: ShardActor | null = null): Task<InternalOutcome> {
    return wait((done) => this.replica.shards.propose(encodeShardWrite(write), actor, done));
  }

  sleep(delayMs: number): Task {
    return wait((done) => this.ports.after(delayMs, done));
  }
}
