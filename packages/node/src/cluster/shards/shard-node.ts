/** The context that all parts of the shard service share: this node's replica, settings and ports. */
import { claimsOf, type ShardActor, type ShardRecord } from "../../engine/shards/shard-state.ts";
import {
  isolationRule,
  FIRST_SHARD,
  joinedShards,
  shardOf,
  type IsolationRule,
  type ShardMember,
  type Shard,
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
import type { ShardLinks, LinkedNode, RequestHandler, ShardRequest } from "./shard-links.ts";
import { Request, type KnownState } from "./shard-requests.ts";
import { runTask, wait, type Task } from "./task.ts";
import {
  CONSOLE_DATA_CALL,
  type CallHandler,
  type CallOutcome,
  type ShardCall,
  type ShardCalls,
} from "./shards-view.ts";
import { FailureReasons, UNAVAILABLE } from "./failure-reasons.ts";

/** The one request that nodes outside the slot map may send. Its handler decides whether they are admitted. */
export const SYNC = "sync";

/** A part of the shard service. */
export abstract class ShardComponent {
  protected readonly node: ShardNode;

  constructor(node: ShardNode) {
    this.node = node;
  }
}

/** Requests between shards: chooses the member to send to, and authorizes incoming requests. */
export class LinkedCalls extends ShardComponent implements ShardCalls {
  onSync: RequestHandler = (_request, _from, reply) => reply(unsent("this is not the first shard"));
  readonly #handlers = new Map<string, CallHandler>();
  /** By shard, the name of the member that is asked first. */
  readonly #preferred = new Map<number, string>();
  /** By shard, the members' errors while none of them accepts requests. */
  readonly #failures = new Map<number, FailureReasons>();

  constructor(node: ShardNode) {
    super(node);
    node.ports.links?.listen((request, from, reply) => this.#receive(request, from, reply));
  }

  serve(kind: string, handler: CallHandler): void {
    this.#handlers.set(kind, handler);
  }

  /** The next request to the shard goes to this member. */
  prefer(shardId: number, name: string): void {
    this.#preferred.set(shardId, name);
  }

  call(shardId: number, call: ShardCall, done: (outcome: CallOutcome) => void): void {
    const node = this.node;
    if (shardId === node.shardId) {
      const from = {
        shardId,
        name: node.replica.members.table.get(node.replica.nodeId)?.record.name ?? "",
      };
      return node.ports.defer(() => this.#handle(call, done, from));
    }
    const members = node.linkedShard(shardId)?.members ?? [];
    if (members.length === 0)
      return node.ports.defer(() => done(unsent(`shard ${shardId} has not joined`)));
    const first = Math.max(
      members.findIndex(({ name }) => name === this.#preferred.get(shardId)),
      0,
    );
    const ask = (tried: number): void => {
      const at = (first + tried) % members.length;
      this.callMember(shardId, members[at], call, (outcome) => {
        if (outcome.ok || !UNAVAILABLE.test(outcome.errorText)) {
          this.#failures.delete(shardId);
          return done(outcome);
        }
        const failures = this.#failures.get(shardId) ?? new FailureReasons();
        this.#failures.set(shardId, failures);
        const errorText = failures.note(at, members.length, outcome.errorText);
        this.prefer(shardId, members[(at + 1) % members.length].name);
        if (outcome.isSent || tried + 1 === members.length) done({ ...outcome, errorText });
        else ask(tried + 1);
      });
    };
    return ask(0);
  }

  callMember(
    shardId: number,
    member: ShardMember,
    call: ShardCall,
    done: (outcome: CallOutcome) => void,
  ): void {
    const to = this.#isInOwnGroup(call.kind, member.name)
      ? this.node.options.clusterId
      : (this.node.linkedShard(shardId)?.clusterId ?? null);
    if (to === null) this.node.ports.defer(() => done(unsent(`shard ${shardId} has not joined`)));
    else this.send(member, to, call, done);
  }

  /** `to` is the cluster ID of the intended group, or null for any. */
  send(
    member: Pick<ShardMember, "name" | "peerAddress">,
    to: string | null,
    { kind, body, timeoutMs }: ShardCall,
    done: (outcome: CallOutcome) => void,
  ): void {
    const { ports, shardId, options } = this.node;
    const request = { kind, shardId, clusterId: options.clusterId, to, body };
    if (ports.links === null) ports.defer(() => done(unsent("this node has no peer certificate")));
    else ports.links.send(member, request, timeoutMs, done);
  }

  /** Whether the slot map lists this node as a member of the group that it claims to be in. */
  isKnown({ shardId, clusterId }: ShardRequest, from: LinkedNode): boolean {
    const shard = this.node.linkedShard(shardId);
    return shard?.clusterId === clusterId && shard.members.some(({ name }) => name === from.name);
  }

  /** Whether the request may use the member table in place of the slot map, which an unsharded cluster lacks. */
  #isInOwnGroup(kind: string, name: string): boolean {
    const { table } = this.node.replica.members;
    return kind === CONSOLE_DATA_CALL && table.all().some(({ record }) => record.name === name);
  }

  #receive(request: ShardRequest, from: LinkedNode, reply: (outcome: CallOutcome) => void): void {
    const node = this.node;
    // Shards that restart together can serve only after they have voted for each other.
    const isReady = node.isServing || request.kind === Request.Vote;
    if (!isReady || node.isStopped) return reply(unsent("the node is starting or stopping"));
    if (request.to !== null && request.to !== node.options.clusterId) {
      return reply(unsent("the node at this address belongs to another group"));
    }
    if (request.kind === SYNC) return this.onSync(request, from, reply);
    const isOwn =
      request.clusterId === node.options.clusterId && this.#isInOwnGroup(request.kind, from.name);
    if (!isOwn && !this.isKnown(request, from)) {
      return reply(unsent(`the node does not know ${from.name} as a member of a shard`));
    }
    return this.#handle(request, reply, { shardId: request.shardId, name: from.name });
  }

  #handle(
    { kind, body }: Pick<ShardCall, "kind" | "body">,
    reply: (outcome: CallOutcome) => void,
    from: Parameters<CallHandler>[2],
  ): void {
    const handler = this.#handlers.get(kind);
    if (handler === undefined) reply(refused("ERR the node does not know this request of a shard"));
    else handler(body, reply, from);
  }
}

/** The request had no effect, and another member may accept it. */
export function unsent(reason: string): CallOutcome {
  return { ok: false, errorText: `CLUSTERDOWN ${reason}`, isSent: false };
}

export function refused(errorText: string): CallOutcome {
  return { ok: false, errorText, isSent: true };
}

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
  readonly calls: LinkedCalls;
  readonly isInContact: (shardId: number) => boolean;
  /** The node has its first users and has caught up once. Until then it replies to other shards only with votes. */
  isServing = false;

  constructor(
    replica: Replica,
    options: ShardOptions,
    ports: ShardPorts,
    isInContact: ShardNode["isInContact"],
  ) {
    this.replica = replica;
    this.options = options;
    this.ports = ports;
    this.isInContact = isInContact;
    this.calls = new LinkedCalls(this);
  }

  /** A shard in the slot map, if this group is linked. */
  linkedShard(id: number): Shard | undefined {
    const map = this.linkedRecord?.map;
    return map && shardOf(map, id);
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
