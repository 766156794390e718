/** A running node's part in the promotion of a standby. DESIGN.md has the steps. */
import type { ReplicaView } from "../../engine/commands/views/replica-view.ts";
import type { CallOutcome } from "../../engine/commands/views/shards-view.ts";
import type { Genesis } from "../../engine/membership/member.ts";
import { standbyMembers } from "../../engine/membership/regions.ts";
import { mayOwnSlots } from "../../engine/shards/map-changes.ts";
import type { ShardRecord } from "../../engine/shards/shard-state.ts";
import { FIRST_SHARD, isRepairing, lostSlots } from "../../engine/shards/slot-map.ts";
import { countSlots } from "../../engine/shards/slots.ts";
import { refused } from "../shards/linked-calls.ts";
import type { ShardLinks } from "../shards/shard-links.ts";
import {
  requestSchema,
  shardIn,
  stateSchema,
  type NamedAddress,
  type NodeState,
  type PromotionPlan,
  type PromotionRequest,
  type Survey,
} from "./promotion-messages.ts";

const KIND = "promotion";
const CALL_TIMEOUT_MS = 2000;
/** A node that has heard from a leader within this time reports that it has one. */
export const LEADER_SILENCE_MS = 2000;
/** An older order is void, so that a node that was down does not leave a cluster that has been repaired since. */
export const ORDER_LIFETIME_MS: number = 24 * 3_600_000;

export interface PromotionOrder {
  readonly plan: PromotionPlan;
  /** In Unix ms. */
  readonly orderedAtMs: number;
  /** On a node other than the source, the new cluster once the source has formed it. */
  readonly genesis: Genesis | null;
  /** On the source, what its recovery has lost, if anything. It names no key, because the file is not encrypted. */
  readonly loss?: string | undefined;
}

export interface PromotionPorts {
  readonly view: ReplicaView;
  readonly genesis: Genesis;
  readonly region: string;
  readonly peerAddress: string;
  readonly links: ShardLinks;
  machine(): {
    readonly appliedTerm: number;
    readonly timeMs: number;
    readonly shards: { readonly record: ShardRecord | null };
  };
  /** Whether the keys were dropped to make room for a snapshot. */
  lacksKeys(): boolean;
  nowMs(): number;
  /** Stores the order durably, or deletes it. */
  store(order: PromotionOrder | null): void;
  /**
   * Repairs this node's cold values from the other standby nodes, and makes the result durable. It calls `done` at once
   * if there are none.
   */
  repairColdValues(done: (error: Error | null) => void): void;
  /** The names of the keys that this process has lost in its recovery, or "". */
  readonly lostKeyList: string;
  /** Restarts the node, which then leaves its cluster as the stored order says. */
  restart(): void;
}

export class Promotion {
  /** Set once the node can serve clients. Returns why it does not, or null. */
  problem: () => string | null = () => "the node is starting";
  readonly #ports: PromotionPorts;
  #order: PromotionOrder | null;
  #isAskingSource = false;
  #isRepairingValues = false;
  /** Why this node has given up its order as the source, or null. */
  #failure: string | null = null;
  /** It outlasts the order, so that the command learns of it however soon the promotion is complete. */
  readonly #loss: string | null;

  constructor(ports: PromotionPorts, order: PromotionOrder | null) {
    this.#ports = ports;
    this.#order = order;
    const names = ports.lostKeyList === "" ? [] : [ports.lostKeyList];
    this.#loss = order?.loss === undefined ? null : [order.loss, ...names].join(": ");
  }

  /** The links for the shard service. They pass it every request but those of a promotion. */
  sharedLinks(): ShardLinks {
    const { links } = this.#ports;
    return {
      send: (...request) => links.send(...request),
      listen: (handler) =>
        links.listen((request, from, reply) =>
          request.kind === KIND
            ? reply(this.#serve(request.body, from.name))
            : handler(request, from, reply),
        ),
    };
  }

  /** The nodes that may join this node's new cluster as voters. */
  invited(): readonly string[] {
    const shard = this.#order && shardIn(this.#order.plan, this.#ports.view.nodeName);
    if (!shard || shard.clusterId === this.#ports.genesis.clusterId) return [];
    return shard.nodes.map(({ name }) => name);
  }

  /** The nodes of the promoted first shard, which the `first-shard` setting may not name. */
  firstShard(): readonly NamedAddress[] {
    return this.#order?.plan.shards.find(({ id }) => id === FIRST_SHARD)?.nodes ?? [];
  }

  /** Passes the operator's request to the other nodes. This node obeys an order last, because it may restart for it. */
  async relay(request: PromotionRequest): Promise<Survey> {
    const { nodeName } = this.#ports.view;
    const targets = request.plan?.shards.flatMap(({ nodes }) => nodes) ?? this.#known();
    const others = new Map(targets.map((node) => [node.name, node]));
    others.delete(nodeName);
    const states: NodeState[] = [];
    const silent: Survey["silent"][number][] = [];
    await Promise.all(
      Array.from(others.values(), async (node) => {
        const outcome = await this.#ask(node, request);
        if (typeof outcome === "string") silent.push({ name: node.name, reason: outcome });
        else states.push(outcome);
      }),
    );
    const reason = request.plan && this.#obey(request.plan);
    if (reason !== null) silent.push({ name: nodeName, reason });
    return { states: [this.#state(), ...states], silent };
  }

  /** Call about twice a second. */
  async tick(): Promise<void> {
    const order = this.#order;
    if (order === null || this.#isAskingSource) return;
    const { view, genesis } = this.#ports;
    const shard = shardIn(order.plan, view.nodeName);
    if (shard === undefined || this.#ports.nowMs() - order.orderedAtMs > ORDER_LIFETIME_MS) {
      return this.#store(null);
    }
    if (shard.clusterId !== genesis.clusterId) {
      if (this.#isOver(shard.nodes)) this.#store(null);
      return;
    }
    const source = shard.nodes.find(({ name }) => name === shard.source);
    if (source === undefined || source.name === view.nodeName) return;
    this.#isAskingSource = true;
    const state = await this.#ask(source, { plan: null });
    this.#isAskingSource = false;
    if (typeof state === "string" || state.plan === null || order !== this.#order) return;
    const hasLeft = state.genesis.clusterId !== shard.clusterId;
    if (!hasLeft || shardIn(state.plan, source.name)?.clusterId !== shard.clusterId) return;
    this.#store({ ...order, genesis: state.genesis });
    this.#ports.restart();
  }

  #serve(body: unknown, sender: string): CallOutcome {
    // A promoted first shard keeps only the names of the shards that have not joined it again.
    const shards = this.#ports.machine().shards.record?.map.shards ?? [];
    const isInvited = shards.some(({ invited }) => invited.includes(sender));
    if (!isInvited && !this.#known().some(({ name }) => name === sender)) {
      return refused(`ERR ${sender} is not a member of this node's cluster`);
    }
    const request = requestSchema.safeParse(body);
    if (!request.success) return refused("ERR the request is malformed");
    const refusal = request.data.plan && this.#obey(request.data.plan);
    return refusal === null ? { ok: true, body: this.#state() } : refused(`ERR ${refusal}`);
  }

  /** Returns the reason for a refusal, or null. */
  #obey(plan: PromotionPlan): string | null {
    const { view, genesis, region } = this.#ports;
    const shard = shardIn(plan, view.nodeName);
    if (shard === undefined) return null;
    if (plan.region !== region) return `the node is not in the region ${plan.region}`;
    const hasLeft = shard.clusterId !== genesis.clusterId;
    if (!hasLeft && !this.#isStandby()) return "the node is not a standby";
    const known = this.#order && shardIn(this.#order.plan, view.nodeName);
    // A node that has finished its part needs no order, and one of an unrelated cluster must not act on it.
    if (hasLeft && known?.clusterId !== shard.clusterId) return null;
    const order = {
      plan,
      orderedAtMs: this.#ports.nowMs(),
      genesis: null,
      loss: this.#order?.loss,
    };
    if (hasLeft || shard.source !== view.nodeName) return this.#tryToStore(order);
    this.#prepareSource(order);
    return this.#failure;
  }

  /**
   * The other nodes discard their data once the source has left, so it first takes every cold value that it lacks from
   * them. A start with a stored order leaves the cluster at once, so the order is stored only after that.
   */
  #prepareSource(order: PromotionOrder): void {
    this.#order = order;
    if (this.#isRepairingValues) return;
    this.#isRepairingValues = true;
    this.#failure = null;
    this.#ports.repairColdValues((error) => {
      this.#isRepairingValues = false;
      if (
        this.#order === null ||
        shardIn(this.#order.plan, this.#ports.view.nodeName)?.source !== this.#ports.view.nodeName
      )
        return;
      this.#failure =
        error === null
          ? this.#tryToStore(this.#order)
          : `its cold values cannot be repaired: ${error.message}`;
      if (this.#failure === null) this.#ports.restart();
      else this.#order = null;
    });
  }

  /** Returns the reason for a failure, or null. */
  #tryToStore(order: PromotionOrder): string | null {
    try {
      this.#store(order);
      return null;
    } catch (error) {
      return `the order cannot be stored: ${(error as Error).message}`;
    }
  }

  /** A node that has become a standby again must be free for another promotion, even if a planned node never joined. */
  #isOver(nodes: readonly NamedAddress[]): boolean {
    const { voters, hasLeader, problem, isRepairing: isUnsettled } = this.#state();
    if (!hasLeader || problem !== null || isUnsettled) return false;
    return this.#isStandby() || nodes.every(({ name }) => voters.includes(name));
  }

  #isStandby(): boolean {
    return standbyMembers(this.#ports.view.members()).some(({ isSelf }) => isSelf);
  }

  #known(): readonly NamedAddress[] {
    const shards = this.#ports.machine().shards.record?.map.shards ?? [];
    return [
      ...(this.#order?.plan.shards.flatMap(({ nodes }) => nodes) ?? []),
      ...shards.flatMap(({ members }) => members),
      ...this.#ports.view.members(),
    ];
  }

  #state(): NodeState {
    const { view, genesis, region } = this.#ports;
    const { appliedTerm, timeMs, shards } = this.#ports.machine();
    const { record } = shards;
    const members = view.members();
    const self = members.find(({ isSelf }) => isSelf);
    const planned = this.#order && shardIn(this.#order.plan, view.nodeName);
    const isLinked = record === null || record.clusterId === genesis.clusterId;
    return {
      name: view.nodeName,
      peerAddress: this.#ports.peerAddress,
      region,
      shardId: record?.id ?? planned?.id ?? FIRST_SHARD,
      genesis,
      voters: members.flatMap(({ name, learner }) => (learner ? [] : name)),
      hasLeader: view.leaderSilenceMs() < LEADER_SILENCE_MS,
      problem: this.#failure ?? this.problem() ?? view.writeRefusal(),
      term: appliedTerm,
      timeMs,
      index: view.lastIndex(),
      keys: view.keyspace.size,
      isIncomplete: this.#ports.lacksKeys() || view.disk().missingUpTo !== null,
      ...(this.#loss === null ? {} : { loss: this.#loss }),
      standbys: members
        .filter((one) => one !== self && one.learner && (one.location?.region ?? region) === region)
        .map(({ name, peerAddress }) => ({ name, peerAddress })),
      shardIds: (record?.map.shards ?? [])
        .filter((shard) => mayOwnSlots(record!.map, shard))
        .map(({ id }) => id),
      isRepairing:
        !isLinked || (record !== null && (record.repair !== undefined || isRepairing(record.map))),
      lostSlots: record === null ? 0 : countSlots(lostSlots(record.map)),
      plan: this.#order?.plan ?? null,
    };
  }

  /** Resolves with the node's state, or with the reason why there is none. */
  #ask(node: NamedAddress, body: PromotionRequest): Promise<NodeState | string> {
    const { links, genesis } = this.#ports;
    const request = { kind: KIND, shardId: 0, clusterId: genesis.clusterId, to: null, body };
    return new Promise((resolve) => {
      links.send(node, request, CALL_TIMEOUT_MS, (outcome) => {
        if (!outcome.ok) return resolve(outcome.errorText.replace(/^[A-Z]+ /, ""));
        resolve(stateSchema.safeParse(outcome.body).data ?? "its reply is malformed");
      });
    });
  }

  #store(order: PromotionOrder | null): void {
    this.#ports.store(order);
    this.#order = order;
  }
}
