/** A running node's part in the promotion of a standby. DESIGN.md has the steps. */
import type { ReplicaView } from "../replica/replica-view.ts";
import type { CallOutcome } from "../shards/shards-view.ts";
import type { Genesis } from "../../engine/membership/member.ts";
import { standbyMembers } from "../../engine/membership/regions.ts";
import { mayOwnSlots } from "../../engine/shards/map-changes.ts";
import type { ShardRecord } from "../../engine/shards/shard-state.ts";
import { FIRST_SHARD, isRepairing, lostSlots } from "../../engine/shards/slot-map.ts";
import { countSlots } from "../../engine/shards/slots.ts";
import { refused } from "../shards/shard-node.ts";
import type { ShardLinks } from "../shards/shard-links.ts";
import {
  isOrderedSource,
  missingVoters,
  requestSchema,
  shardIn,
  stateSchema,
  type NamedAddress,
  type NodeState,
  type PlannedShard,
  type PromotionPlan,
  type PromotionRequest,
  type Survey,
} from "./promotion-messages.ts";
import type { StandbyReply } from "./standby-check.ts";
import { formerCluster, isSupersededBy, type FormerCluster } from "./supersession.ts";

const KIND = "promotion";
const HAS_LEADER = "the node still has a leader";
const CALL_TIMEOUT_MS = 2000;
/** A source replies to its order after it has asked for the votes. */
const ORDER_TIMEOUT_MS = 3 * CALL_TIMEOUT_MS;
/** A promoted node reports to the members of its former cluster at this interval. */
export const REPORT_INTERVAL_MS = 2000;
/** A node that has heard from a leader within this time reports that it has one. */
export const LEADER_SILENCE_MS = 2000;
/**
 * A source's older order is void, so that a node that was down does not leave a cluster that has been repaired since. The
 * new cluster admits the plan's nodes for as long.
 */
export const ORDER_LIFETIME_MS: number = 24 * 3_600_000;

/** On a node other than the source, it is also that node's vote for the source. */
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
  readonly view: Pick<
    ReplicaView,
    "nodeName" | "members" | "leaderSilenceMs" | "writeRefusal" | "lastIndex"
  > & {
    readonly keyspace: { readonly size: number };
    disk(): { readonly missingUpTo: unknown };
  };
  readonly genesis: Genesis;
  readonly region: string;
  readonly peerAddress: string;
  readonly links: ShardLinks;
  machine(): {
    readonly timeMs: number;
    readonly shards: { readonly record: ShardRecord | null };
  };
  /** The term of the last stored entry. */
  lastTerm(): number;
  /** The IDs of the learners in the last stored configuration, which may not be applied yet. */
  storedLearners(): readonly string[];
  /** Whether the keys were dropped to make room for a snapshot. */
  lacksKeys(): boolean;
  nowMs(): number;
  /** Stores the order durably, or deletes it. */
  store(order: PromotionOrder | null): void;
  /** Stores durably which cluster the node is about to leave. */
  storeFormer(former: FormerCluster): void;
  /** Stops the node at once and permanently, because the named node has been promoted in place of its cluster. */
  supersede(by: string): void;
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
  /** Null unless the node has left a cluster in a promotion. */
  readonly #former: FormerCluster | null;
  /** The nodes that have not yet replied to a request of `tick`. */
  readonly #polled = new Set<string>();
  #reportedAtMs = -Infinity;
  /** The node does not restart while it passes on a request of the operator. */
  #relays = 0;
  #mustRestart = false;
  #isSuperseded = false;
  /** Why this node has given up its order as the source, or null. */
  #failure: string | null = null;
  /** It outlasts the order, so that the command learns of it however soon the promotion is complete. */
  readonly #loss: string | null;

  constructor(ports: PromotionPorts, order: PromotionOrder | null, former: FormerCluster | null) {
    this.#ports = ports;
    this.#order = order;
    this.#former = former?.promoted.formerIds[0] === ports.genesis.clusterId ? null : former;
    const names = ports.lostKeyList === "" ? [] : [ports.lostKeyList];
    this.#loss = order?.loss === undefined ? null : [order.loss, ...names].join(": ");
  }

  /** Whether this node holds an order or a vote. The plan depends on its region, which therefore must not change. */
  get isUnderWay(): boolean {
    return this.#order !== null;
  }

  /** The links for the shard service. They pass it every request but those of a promotion. */
  sharedLinks(): ShardLinks {
    const { links } = this.#ports;
    return {
      send: (...request) => links.send(...request),
      listen: (handler) =>
        links.listen((request, from, reply) =>
          request.kind === KIND
            ? void this.#serve(request.body, from.name).then(reply)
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

  /** Surveys all nodes for the operator, or passes the order to its sources. */
  async relay({ plan }: PromotionRequest): Promise<Survey> {
    const { nodeName } = this.#ports.view;
    const states: NodeState[] = [];
    const silent: Survey["silent"][number][] = [];
    const ask = async (node: NamedAddress): Promise<void> => {
      const outcome =
        node.name === nodeName
          ? plan && (await this.#obey(plan, nodeName))
          : await this.#ask(node, { plan }, plan === null ? CALL_TIMEOUT_MS : ORDER_TIMEOUT_MS);
      if (typeof outcome === "string") silent.push({ name: node.name, reason: outcome });
      else if (outcome !== null) states.push(outcome);
    };
    this.#relays++;
    try {
      if (plan === null) {
        await Promise.all(unique(this.#known()).map(ask));
      } else {
        // The first shard decides between concurrent plans, so that all shards follow the same one.
        const sources = plan.shards.flatMap((shard) => sourceOf(shard) ?? []);
        await Promise.all(sources.slice(0, 1).map(ask));
        if (silent.length === 0) await Promise.all(sources.slice(1).map(ask));
      }
    } finally {
      this.#relays--;
      if (this.#mustRestart) this.#restart();
    }
    return { states: [this.#state(), ...states], silent };
  }

  /** Asks whether a standby node is leaving this cluster. */
  async askStandby(node: NamedAddress): Promise<StandbyReply> {
    const { view, genesis } = this.#ports;
    const isSelf = node.name === view.nodeName;
    const state = isSelf ? this.#state() : await this.#ask(node, { plan: null }, CALL_TIMEOUT_MS);
    if (this.#isSuperseded || this.#mustRestart) return "leaving";
    if (typeof state === "string") return "silent";
    if (state.plan !== null && this.#shardToLeave(state.plan) !== undefined) return "leaving";
    return state.genesis.clusterId === genesis.clusterId ? "stays" : "silent";
  }

  /** Call about twice a second. */
  async tick(): Promise<void> {
    const members = this.#ports.view.members();
    // A promoted standby refuses this node's links. Asking it is faster than its report, and works from a new address.
    const unlinked = standbyMembers(members).filter(({ connected }) => !connected);
    await Promise.all([
      this.#followOrder(),
      this.#report(members),
      ...unlinked.map((node) => this.#poll(node, { plan: null })),
    ]);
  }

  async #followOrder(): Promise<void> {
    const order = this.#order;
    if (order === null || this.#mustRestart) return;
    const { view, genesis } = this.#ports;
    const shard = this.#shardToLeave(order.plan);
    if (shard === undefined) {
      const isExpired = this.#ports.nowMs() - order.orderedAtMs > ORDER_LIFETIME_MS;
      const nodes = shardIn(order.plan, view.nodeName)?.nodes ?? [];
      if (isExpired || this.#isOver(nodes)) this.#store(null);
      return;
    }
    const source = sourceOf(shard);
    if (source === undefined || source.name === view.nodeName) return;
    const state = await this.#poll(source, { plan: null });
    // A vote that was renewed meanwhile is newer than the reply.
    if (state === null || order !== this.#order) return;
    const hasGivenUp = state.genesis.clusterId === genesis.clusterId && !isOrderedSource(state);
    if (hasGivenUp) this.#store(null);
  }

  async #report(members: readonly NamedAddress[]): Promise<void> {
    const nowMs = this.#ports.nowMs();
    if (this.#former === null || Math.abs(nowMs - this.#reportedAtMs) < REPORT_INTERVAL_MS) return;
    this.#reportedAtMs = nowMs;
    const outside = this.#former.members.filter(({ name }) =>
      members.every((member) => member.name !== name),
    );
    if (outside.length === 0) return;
    const request = { plan: null, sender: this.#state() };
    await Promise.all(outside.map((node) => this.#poll(node, request)));
  }

  /** Resolves with null if the node gives no state, or if it has not yet replied to the previous request. */
  async #poll(node: NamedAddress, request: PromotionRequest): Promise<NodeState | null> {
    if (this.#polled.has(node.name)) return null;
    this.#polled.add(node.name);
    const state = await this.#ask(node, request, CALL_TIMEOUT_MS);
    this.#polled.delete(node.name);
    return typeof state === "string" ? null : state;
  }

  async #serve(body: unknown, sender: string): Promise<CallOutcome> {
    // A promoted first shard keeps only the names of the shards that have not joined it again.
    const shards = this.#ports.machine().shards.record?.map.shards ?? [];
    const isInvited = shards.some(({ invited }) => invited.includes(sender));
    const known = [...this.#known(), ...(this.#former?.members ?? [])];
    if (!isInvited && !known.some(({ name }) => name === sender)) {
      return refused(`ERR ${sender} is not a member of this node's cluster`);
    }
    const request = requestSchema.safeParse(body);
    if (!request.success) return refused("ERR the request is malformed");
    const { plan, sender: state } = request.data;
    if (state !== undefined) this.#hear(state);
    const refusal = plan && (await this.#obey(plan, sender));
    return refusal === null ? { ok: true, body: this.#state() } : refused(`ERR ${refusal}`);
  }

  /** Another node's state may show that this node's cluster has a successor. The node then joins it or stops. */
  #hear(other: NodeState): void {
    if (this.#isSuperseded) return;
    const { view, genesis, region } = this.#ports;
    const { plan, promoted } = other;
    const shard = plan && this.#shardToLeave(plan);
    const hasLeft =
      other.genesis.clusterId !== genesis.clusterId &&
      (other.name === shard?.source || promoted?.formerIds[0] === genesis.clusterId);
    const isInvited =
      plan?.region === region &&
      shardIn(plan, view.nodeName) === shard &&
      shard?.source !== view.nodeName;
    if (isInvited && shard && hasLeft) {
      if (this.#order?.genesis?.clusterId === other.genesis.clusterId) return;
      const order = { plan, orderedAtMs: this.#ports.nowMs(), genesis: other.genesis };
      this.#failure = this.#leave(order, shard);
    } else if (isSupersededBy(promoted, genesis.clusterId, this.#former)) {
      this.#isSuperseded = true;
      this.#ports.supersede(other.name);
    }
  }

  /** Resolves with the reason for a refusal, or null. */
  async #obey(plan: PromotionPlan, sender: string): Promise<string | null> {
    const { nodeName } = this.#ports.view;
    if (this.#isSuperseded) return "another node has been promoted";
    const shard = this.#shardToLeave(plan);
    const held = this.#order?.plan ?? null;
    if (
      shard === undefined ||
      this.#mustRestart ||
      isOrderedSource({ name: nodeName, plan: held })
    ) {
      // Only a repetition of its own order succeeds, so this node never votes for a second source.
      const isSource = isOrderedSource({ name: nodeName, plan });
      const isRepeated = isSource && plan.id === (held ?? this.#former?.promoted)?.id;
      return isRepeated ? null : "the node takes part in another promotion";
    }
    if (!this.#isStandby()) return "the node is not a standby";
    if (this.#hasLeader()) return HAS_LEADER;
    const votedFor = held && this.#shardToLeave(held)?.source;
    if (votedFor && votedFor !== shard.source && !plan.without.includes(votedFor)) {
      return `the node has voted for the source ${votedFor}`;
    }
    const order = { plan, orderedAtMs: this.#ports.nowMs(), genesis: null };
    if (shard.source === nodeName) return await this.#becomeSource(order, shard);
    return sender === shard.source ? this.#tryToStore(order) : "only the source asks for votes";
  }

  /**
   * A start with a stored order leaves the cluster at once, so the source stores it last. It first collects the votes, and
   * takes every cold value that it lacks from the other nodes, which discard their data once it has left.
   */
  async #becomeSource(order: PromotionOrder, shard: PlannedShard): Promise<string | null> {
    const { plan } = order;
    if (plan.region !== this.#ports.region) return `the node is not in the region ${plan.region}`;
    const giveUp = (reason: string | null): void => {
      this.#failure = reason;
      if (reason !== null && this.#order === order) this.#order = null;
    };
    this.#order = order;
    giveUp(await this.#collectVotes(plan));
    if (this.#failure !== null) return this.#failure;
    this.#ports.repairColdValues((error) => {
      if (this.#order !== order || this.#isSuperseded) return;
      if (error !== null) giveUp(`its cold values cannot be repaired: ${error.message}`);
      else giveUp(this.#hasLeader() ? HAS_LEADER : this.#leave(order, shard));
    });
    return this.#failure;
  }

  /** Resolves with the reason why this node may not form the new cluster, or null. */
  async #collectVotes(plan: PromotionPlan): Promise<string | null> {
    const asked = standbyMembers(this.#ports.view.members()).filter(
      ({ name, isSelf }) => !isSelf && !plan.without.includes(name),
    );
    const replies = await Promise.all(
      asked.map((node) => this.#ask(node, { plan }, CALL_TIMEOUT_MS)),
    );
    const following = asked.find((_node, at) => replies[at] === HAS_LEADER);
    if (following !== undefined) return `${following.name} still has a leader`;
    const votes = replies.flatMap((reply) => (typeof reply === "string" ? [] : reply.name));
    const missing = missingVoters(
      this.#electorate(),
      [this.#ports.view.nodeName, ...votes],
      plan.without,
    );
    if (missing.length === 0) return null;
    const reasons = asked.flatMap(({ name }, at) => {
      const reply = replies[at];
      return typeof reply === "string" ? `${name}: ${reply}` : [];
    });
    return `it lacks the votes of a majority (${reasons.join("; ")})`;
  }

  /** Stores the order that the next start carries out, and restarts. Returns the reason for a failure, or null. */
  #leave(order: PromotionOrder, shard: PlannedShard): string | null {
    const map = this.#ports.machine().shards.record?.map;
    const former = formerCluster(order.plan, shard, this.#ports.view.members(), map?.shards ?? []);
    const failure = this.#tryToStore(order, former);
    if (failure === null) this.#restart();
    return failure;
  }

  #restart(): void {
    this.#mustRestart = true;
    if (this.#relays === 0) this.#ports.restart();
  }

  /** The part of the plan that replaces this node's present Raft group. */
  #shardToLeave({ shards }: PromotionPlan): PlannedShard | undefined {
    return shards.find(({ clusterId }) => clusterId === this.#ports.genesis.clusterId);
  }

  /** A learner whose admission is not applied yet, as during a start, counts too, and has its ID for a name. */
  #electorate(): readonly string[] {
    const members = this.#ports.view.members();
    return [
      ...standbyMembers(members).map(({ name }) => name),
      ...this.#ports.storedLearners().filter((id) => members.every((member) => member.id !== id)),
    ];
  }

  #hasLeader(): boolean {
    return this.#ports.view.leaderSilenceMs() < LEADER_SILENCE_MS;
  }

  /** Returns the reason for a failure, or null. */
  #tryToStore(order: PromotionOrder, former?: FormerCluster): string | null {
    try {
      if (former !== undefined) this.#ports.storeFormer(former);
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
    const { timeMs, shards } = this.#ports.machine();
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
      hasLeader: this.#hasLeader(),
      problem: this.#failure ?? this.problem() ?? view.writeRefusal(),
      term: this.#ports.lastTerm(),
      timeMs,
      index: view.lastIndex(),
      keys: view.keyspace.size,
      isIncomplete: this.#ports.lacksKeys() || view.disk().missingUpTo !== null,
      ...(this.#loss === null ? {} : { loss: this.#loss }),
      standbys: members
        .filter((one) => one !== self && one.learner && (one.location?.region ?? region) === region)
        .map(({ name, peerAddress }) => ({ name, peerAddress })),
      electorate: this.#electorate(),
      shards: (record?.map.shards ?? [])
        .filter((shard) => mayOwnSlots(record!.map, shard))
        .map((shard) => ({
          id: shard.id,
          names: [...shard.members.map(({ name }) => name), ...shard.invited],
        })),
      isRepairing:
        !isLinked || (record !== null && (record.repair !== undefined || isRepairing(record.map))),
      lostSlots: record === null ? 0 : countSlots(lostSlots(record.map)),
      plan: this.#order?.plan ?? null,
      promoted: this.#former?.promoted ?? null,
    };
  }

  /** Resolves with the node's state, or with the reason why there is none. */
  #ask(node: NamedAddress, body: PromotionRequest, timeoutMs: number): Promise<NodeState | string> {
    const { links, genesis } = this.#ports;
    const request = { kind: KIND, shardId: 0, clusterId: genesis.clusterId, to: null, body };
    return new Promise((resolve) => {
      links.send(node, request, timeoutMs, (outcome) => {
        if (!outcome.ok) return resolve(outcome.errorText.replace(/^[A-Z]+ /, ""));
        const state = stateSchema.safeParse(outcome.body).data;
        if (state !== undefined) this.#hear(state);
        resolve(state ?? "its reply is malformed, or it runs an older release");
      });
    });
  }

  #store(order: PromotionOrder | null): void {
    this.#ports.store(order);
    this.#order = order;
  }
}

function sourceOf({ nodes, source }: PlannedShard): NamedAddress | undefined {
  return nodes.find(({ name }) => name === source);
}

/** Of the entries with one name, the last has the newest address. */
function unique(nodes: readonly NamedAddress[]): readonly NamedAddress[] {
  return [...new Map(nodes.map((node) => [node.name, node])).values()];
}
