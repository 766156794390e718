/**
 * The entry point of sharding on a node. In an unsharded cluster it runs no timer and sends nothing. The first shard
 * (shard 0) holds the slot map, users and other state that all shards share.
 */
import type { UsersOutcome } from "../../security/access-state.ts";
import type { UsersProposal } from "../../engine/state-machine/internal-writes.ts";
import type { SharedCommand, ShardStatus, ShardsView } from "./shards-view.ts";
import { isPaused, type ShardActor, type SlotOwnership } from "../../engine/shards/shard-state.ts";
import type { AgreedChange } from "../replica/metadata/replicated-settings.ts";
import { copyHolders } from "../../engine/commands/shared-level.ts";
import { FIRST_SHARD, type ShardChange } from "../../engine/shards/slot-map.ts";
import type { Replica } from "../replica/replica.ts";
import type { Confirmation } from "../replica/users/freshness.ts";
import type { SharedUsers } from "../replica/users/users-access.ts";
import { FirstShard } from "./first-shard.ts";
import { LeaderHints } from "./leader-hints.ts";
import type { LinkedCalls } from "./shard-node.ts";
import { refused, ShardNode, type ShardOptions, type ShardPorts } from "./shard-node.ts";
import { MajorityContact } from "./majority-contact.ts";
import { SecondaryShard } from "./secondary-shard.ts";
import { errorOf } from "../replica/context/internal-client.ts";
import {
  isSharedChange,
  MALFORMED,
  Request,
  type SharedChange,
  type SharedOutcome,
} from "./shard-requests.ts";
import { ShardsBehind } from "./shards-behind.ts";
import { SlotMover } from "./slot-mover.ts";
import type { Task } from "./task.ts";

/** How soon a new leader continues a slot migration ("move"). */
const TICK_MS = 100;
/** The retry delay after the first shard has refused to turn sharding on or to divide the slots. */
const MAINTENANCE_RETRY_MS = 10_000;
/** How long a request waits for the decision of a move. Only a shard without a quorum or a partition takes that long. */
export const PAUSE_MS_MAX = 10_000;
const NOT_MAINTAINED = "the slot map cannot be brought up to date";
const UNDECIDED = "CLUSTERDOWN the move of this slot is undecided; the request did not run";
const UNSETTLED =
  "CLUSTERDOWN a shard was restored, and the owner of this slot is not settled yet; see `ferrite shard list`";

interface PausedRequest {
  readonly slot: number;
  readonly deadlineMs: number;
  readonly done: (errorText: string | null) => void;
}

export class ShardService implements ShardsView, SharedUsers {
  isSharded = false;
  readonly calls: LinkedCalls;
  readonly mover: SlotMover;
  readonly #node: ShardNode;
  readonly #first: FirstShard;
  readonly #secondary: SecondaryShard;
  readonly #majority: MajorityContact;
  readonly #hints: LeaderHints;
  readonly #behind: ShardsBehind;
  readonly #listeners = new Set<() => void>();
  #paused: PausedRequest[] = [];
  #cancelTick: (() => void) | null = null;
  #wasSecondary: boolean;
  #wasExcluded = false;
  #maintainAtMs = 0;
  /** The sum of the revisions that the other shards were last told to fetch. */
  #announced = 0;

  /** Construct this before the replica's first tick. */
  constructor(replica: Replica, options: ShardOptions, ports: ShardPorts) {
    const node = new ShardNode(replica, options, ports, (id) => this.statusOf(id).isInContact);
    this.#node = node;
    this.calls = node.calls;
    this.#majority = new MajorityContact(node);
    this.#first = new FirstShard(node, this.#majority);
    this.#secondary = new SecondaryShard(node, this.#majority);
    this.mover = new SlotMover(node, (change) => this.#changeShared(change));
    this.#hints = new LeaderHints({
      shards: this,
      replica: ports.view,
      hasPlaintextPort: ports.hasPlaintextPort,
      get region() {
        return ports.region;
      },
      sharedRevisions: () => node.sharedRevisions(),
      onNewLeader: (shardId, name) => this.calls.prefer(shardId, name),
      nowMs: () => ports.monotonicMs(),
      after: (delayMs, run) => ports.after(delayMs, run),
      random: () => ports.random(),
    });
    this.#behind = new ShardsBehind(this.#hints);
    this.#wasSecondary = this.isSecondary;
    this.calls.onSync = (request, from, reply) => node.run(this.#first.sync(request, from), reply);
    this.calls.serve(Request.Settle, (_body, reply) =>
      this.isSecondary ? node.run(this.#secondary.settle(), reply) : reply(refused(MALFORMED)),
    );
    this.calls.serve(Request.Change, (change, reply) => {
      if (this.isSecondary || !isSharedChange(change)) return reply(refused(MALFORMED));
      return node.run(this.#first.change(change), (body) => reply({ ok: true, body }));
    });
    replica.access.shared = this;
    replica.shards.onChanged = () => this.#changed();
    this.#changed();
  }

  get slots(): SlotOwnership {
    return this.#node.replica.machine.shards;
  }

  get firstShardLevel(): number | null {
    return this.#secondary.firstLevel;
  }

  get isSecondary(): boolean {
    return this.#node.shardId !== FIRST_SHARD;
  }

  get needsOtherShards(): boolean {
    return this.isSecondary && this.#secondary.needsOtherShards;
  }

  get isMinority(): boolean {
    return this.#majority.isMinority;
  }

  confirmMajority(done: Confirmation): void {
    this.#majority.renew(done);
  }

  get shardsBehind(): readonly number[] {
    return this.#behind.ids;
  }

  get problem(): string | null {
    return this.#secondary.problem;
  }

  get moveProblem(): string | null {
    return this.mover.problem;
  }

  /** Call this once the node has its first users. It calls `done` when clients may be served. */
  start(done: () => void): void {
    const node = this.#node;
    const serve = (): void => {
      node.isServing = true;
      this.#majority.check();
      if (this.isSharded || node.options.shards > 1) this.#planTick();
      done();
    };
    if (this.isSecondary || (node.record === null && node.options.shards === 1)) serve();
    else node.run(this.#becomeFirst(), serve);
  }

  /** Runs before clients are served, because a restored first shard would redirect them to the original cluster. */
  *#becomeFirst(): Task {
    const node = this.#node;
    while (node.linkedRecord === null && !node.isStopped) {
      const error = yield* this.#first.maintain();
      const isRefused = error?.startsWith("ERR ") === true;
      if (isRefused) node.ports.logger.warn({ reason: error }, NOT_MAINTAINED);
      if (error === null || isRefused) return;
      yield* node.sleep(TICK_MS);
    }
  }

  stop(): void {
    this.#node.isServing = false;
    this.#cancelTick?.();
    this.#hints.stop();
    for (const { done } of this.#paused.splice(0)) done(UNDECIDED);
  }

  statusOf(shardId: number): ShardStatus {
    return this.#hints.statusOf(shardId);
  }

  sentinelRefusal(): string | null {
    return this.#node.sentinelRefusal();
  }

  onChanged(listener: () => void): () => void {
    this.#listeners.add(listener);
    return () => void this.#listeners.delete(listener);
  }

  afterPause(slot: number, done: (errorText: string | null) => void): void {
    this.#paused.push({ slot, done, deadlineMs: this.#node.ports.monotonicMs() + PAUSE_MS_MAX });
  }

  change(change: ShardChange, actor: ShardActor, done: (errorText: string | null) => void): void {
    this.#node.run(this.#changeShared({ kind: "map", actor, change }), (outcome) =>
      done(errorOf(outcome)),
    );
  }

  changeSettings(
    changes: readonly AgreedChange[],
    actor: ShardActor,
    done: (errorText: string | null) => void,
  ): void {
    this.#node.run(this.#changeShared({ kind: "settings", actor, changes }), (outcome) =>
      done(errorOf(outcome)),
    );
  }

  runShared(
    command: SharedCommand,
    actor: ShardActor,
    done: (outcome: SharedOutcome) => void,
  ): void {
    this.#node.run(this.#changeShared({ kind: "command", actor, command }), done);
  }

  poll(): void {
    this.#secondary.poll();
  }

  confirm(done: Confirmation): void {
    this.#secondary.confirm(done);
  }

  propose(proposal: UsersProposal, actor: ShardActor, done: (outcome: UsersOutcome) => void): void {
    (this.isSecondary ? this.#secondary : this.#first).changeUsers(proposal, actor, done);
  }

  #changeShared(change: SharedChange): Task<SharedOutcome> {
    return (this.isSecondary ? this.#secondary : this.#first).change(change);
  }

  #changed(): void {
    const node = this.#node;
    this.isSharded = node.record !== null;
    // The replayed log shows that this is not the first shard, although the settings did not. So far only this group
    // has confirmed the users.
    if (this.isSecondary && !this.#wasSecondary) node.replica.access.forget();
    this.#wasSecondary = this.isSecondary;
    const isExcluded = node.record?.excludedIndex !== undefined;
    // Another group serves these slots now. A removed shard has none, and redirects its clients until its users are stale.
    if (isExcluded && !this.#wasExcluded && node.record.owned.length > 0)
      node.replica.access.forget();
    this.#wasExcluded = isExcluded;
    for (const listener of this.#listeners) listener();
    if (!this.isSharded || !node.isServing) return;
    this.#planTick();
    this.#majority.check();
    // Resumed clients run commands, which must not happen while the replica is applying entries.
    if (this.#paused.length > 0) node.ports.defer(() => this.#resume());
    this.#lead();
  }

  #planTick(): void {
    this.#cancelTick ??= this.#node.ports.after(TICK_MS, () => {
      this.#cancelTick = null;
      if (this.#node.isStopped) return this.stop();
      this.#resume();
      this.#majority.check();
      this.#hints.check();
      this.#checkBehind();
      this.#lead();
      return this.#planTick();
    });
  }

  #checkBehind(): void {
    const node = this.#node;
    const map = node.linkedRecord?.map;
    if (map === undefined || this.isSecondary) return;
    this.#behind.check(copyHolders(map), node.sharedRevisions(), node.ports.monotonicMs());
  }

  #resume(): void {
    const nowMs = this.#node.ports.monotonicMs();
    const errorText = this.slots.record?.repair === undefined ? UNDECIDED : UNSETTLED;
    const paused = this.#paused;
    this.#paused = [];
    for (const request of paused) {
      if (!isPaused(this.slots.stateOf(request.slot))) request.done(null);
      else if (nowMs >= request.deadlineMs) request.done(errorText);
      else this.#paused.push(request);
    }
  }

  #lead(): void {
    const node = this.#node;
    this.mover.index.update();
    if (!node.isLeader) return;
    this.mover.wake();
    if (this.isSecondary) return;
    const record = node.linkedRecord;
    const revisions = record === null ? 0 : record.map.revision + record.definitionsRevision;
    if (revisions !== this.#announced) this.#first.announce();
    this.#announced = revisions;
    if (node.ports.monotonicMs() < this.#maintainAtMs) return;
    this.#maintainAtMs = Infinity;
    node.run(this.#first.maintain(), (reason) => {
      const isRefused = reason?.startsWith("ERR ") === true;
      this.#maintainAtMs =
        node.ports.monotonicMs() + (isRefused ? MAINTENANCE_RETRY_MS : TICK_MS / 2);
      if (isRefused) node.ports.logger.warn({ reason }, NOT_MAINTAINED);
    });
  }
}
