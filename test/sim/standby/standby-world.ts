/** Nodes that run the real promotion protocol over virtual links. A restart carries out the stored order, as a real start does. */
import type {
  ShardRequest,
  RequestHandler,
} from "../../../packages/node/src/cluster/shards/shard-links.ts";
import {
  Promotion,
  type PromotionOrder,
} from "../../../packages/node/src/cluster/standby/promotion.ts";
import type { FormerCluster } from "../../../packages/node/src/cluster/standby/supersession.ts";
import type { MemberView } from "../../../packages/node/src/cluster/replica/replica-view.ts";
import type { CallOutcome } from "../../../packages/node/src/cluster/shards/shards-view.ts";
import type { ShardRecord } from "../../../packages/node/src/engine/shards/shard-state.ts";
import type { Prng } from "../world/prng.ts";
import { every, Scheduler } from "../world/scheduler.ts";

const TICK_MS = 500;

export interface StandbyNode {
  readonly name: string;
  readonly shardId: number;
  readonly region: string;
  readonly isVoter: boolean;
  readonly index: number;
  clusterId: string;
  order: PromotionOrder | null;
  former: FormerCluster | null;
  isSuperseded: boolean;
  /** Null while the node is down. */
  running: { readonly promotion: Promotion; handler?: RequestHandler } | null;
  /** The node's side of the network partition. Nodes reach each other if their sides are equal. */
  side: number;
}

export interface FormedCluster {
  readonly source: StandbyNode;
  readonly planId: string;
}

export class StandbyWorld {
  readonly scheduler: Scheduler = new Scheduler();
  readonly nodes: StandbyNode[] = [];
  readonly formed: FormedCluster[] = [];
  readonly problems: string[] = [];
  /** The share of the messages that is lost or delayed. */
  lossRate = 0;
  readonly #prng: Prng;
  readonly #shardIds: readonly number[];

  /** Each shard has one voter, and one standby node for each of `regions`. */
  constructor(prng: Prng, shards: number, regions: readonly string[]) {
    this.#prng = prng;
    this.#shardIds = Array.from({ length: shards }, (_, id) => id);
    for (const shardId of this.#shardIds) {
      for (const [at, region] of ["east", ...regions].entries()) {
        this.nodes.push({
          name: `s${shardId}n${at}`,
          shardId,
          region,
          isVoter: at === 0,
          index: prng.between(10, 13),
          clusterId: clusterIdOf(shardId),
          order: null,
          former: null,
          isSuperseded: false,
          running: null,
          side: 0,
        });
      }
    }
    for (const node of this.nodes) {
      this.scheduler.after(prng.between(0, TICK_MS), () =>
        every(this.scheduler, TICK_MS, () => void node.running?.promotion.tick()),
      );
    }
  }

  hasLeft(node: StandbyNode): boolean {
    return node.clusterId !== clusterIdOf(node.shardId);
  }

  start(node: StandbyNode): void {
    if (node.running !== null || node.isSuperseded) return;
    const shard = node.order?.plan.shards.find(({ clusterId }) => clusterId === node.clusterId);
    if (node.order !== null && shard?.source === node.name) {
      node.clusterId = clusterIdOf(this.#shardIds.length + this.formed.length);
      this.formed.push({ source: node, planId: node.order.plan.id });
    } else if (shard !== undefined) {
      node.clusterId = node.order?.genesis?.clusterId ?? node.clusterId;
    }
    const running: NonNullable<StandbyNode["running"]> = { promotion: this.#promotionOf(node) };
    node.running = running;
    running.promotion
      .sharedLinks()
      .listen(() => this.problems.push("an unexpected kind of request"));
  }

  #promotionOf(node: StandbyNode): Promotion {
    const isAlive = (): boolean => node.running?.promotion === promotion;
    const later = (delayMsMax: number, run: () => void): void =>
      this.scheduler.after(this.#prng.between(0, delayMsMax), () => isAlive() && run());
    const promotion: Promotion = new Promotion(
      {
        view: {
          nodeName: node.name,
          members: () => this.#membersOf(node),
          leaderSilenceMs: () => (this.#hasLeader(node) ? 0 : Infinity),
          writeRefusal: () => null,
          lastIndex: () => node.index,
          keyspace: { size: 1 },
          disk: () => ({ missingUpTo: null }),
        },
        genesis: {
          clusterId: node.clusterId,
          members: [{ ...addressOf(node), id: clusterIdOf(0), clientAddress: "client:1" }],
        },
        region: node.region,
        peerAddress: addressOf(node).peerAddress,
        links: {
          send: ({ name }, request, timeoutMs, done) =>
            this.#send(node, name, { request, timeoutMs }, (outcome) => isAlive() && done(outcome)),
          listen: (handler) => {
            node.running!.handler = handler;
          },
        },
        machine: () => ({ timeMs: 0, shards: { record: this.#recordOf(node) } }),
        lastTerm: () => 1,
        storedLearners: () => [],
        lacksKeys: () => false,
        nowMs: () => this.scheduler.nowMs,
        store: (order) => {
          if (order?.genesis === null && this.#hasLeader(node)) {
            this.problems.push(`no promotion beside a leader: ${node.name} has stored an order`);
          }
          node.order = order;
        },
        storeFormer: (former) => {
          node.former = former;
        },
        supersede: () => {
          Object.assign(node, { isSuperseded: true, order: null, former: null, running: null });
        },
        repairColdValues: (done) =>
          this.#prng.chance(0.5) ? done(null) : later(3000, () => done(null)),
        lostKeyList: "",
        restart: () =>
          later(250, () => {
            node.running = null;
            this.scheduler.after(this.#prng.between(0, 4000), () => this.onRestart(node));
          }),
      },
      node.order,
      node.former,
    );
    return promotion;
  }

  /** Called when a node that has stopped for its promotion is due to start again. */
  onRestart: (node: StandbyNode) => void = (node) => this.start(node);

  #send(
    from: StandbyNode,
    name: string,
    { request, timeoutMs }: { readonly request: ShardRequest; readonly timeoutMs: number },
    done: (outcome: CallOutcome) => void,
  ): void {
    const to = this.nodes.find((node) => node.name === name)!;
    let isDone = false;
    const finish = (outcome: CallOutcome): void => {
      if (!isDone) done(outcome);
      isDone = true;
    };
    const carry = (deliver: () => void): void => {
      if (from.side !== to.side || this.#prng.chance(this.lossRate)) return;
      const delayMsMax = this.#prng.chance(this.lossRate) ? 3000 : 50;
      this.scheduler.after(this.#prng.between(1, delayMsMax), deliver);
    };
    this.scheduler.after(timeoutMs, () =>
      finish({ ok: false, errorText: "CLUSTERDOWN timeout", isSent: true }),
    );
    carry(() => {
      if (to.running === null)
        return finish({ ok: false, errorText: "CLUSTERDOWN refused", isSent: false });
      to.running.handler?.(request, { name: from.name, hasJoinToken: false }, (outcome) =>
        carry(() => finish(outcome)),
      );
    });
  }

  /** A new cluster never has a leader here, so that its nodes keep their orders. */
  #hasLeader(node: StandbyNode): boolean {
    return this.nodes.some((other) => other.isVoter && this.#isLinked(node, other));
  }

  #isLinked(node: StandbyNode, other: StandbyNode): boolean {
    return other.running !== null && other.clusterId === node.clusterId && other.side === node.side;
  }

  #membersOf(node: StandbyNode): readonly MemberView[] {
    const hasLeft = this.hasLeft(node);
    return this.nodes
      .filter((other) =>
        hasLeft ? other.clusterId === node.clusterId : other.shardId === node.shardId,
      )
      .map((other) => ({
        ...addressOf(other),
        id: other.name,
        clientAddress: "",
        isSelf: other === node,
        isLeader: false,
        connected: this.#isLinked(node, other),
        matchIndex: null,
        learner: !hasLeft && !other.isVoter,
        location: { region: other.region, zone: "" },
      }));
  }

  /** Has only the fields that a promotion reads. */
  #recordOf({ shardId: id, clusterId }: StandbyNode): ShardRecord | null {
    if (this.#shardIds.length === 1) return null;
    const shards = this.#shardIds.map((shardId) => ({
      id: shardId,
      clusterId: clusterIdOf(shardId),
      members: this.nodes.filter((node) => node.shardId === shardId).map(addressOf),
      invited: [],
      slots: [],
    }));
    return { id, clusterId, map: { shards, moves: [] } } as unknown as ShardRecord;
  }
}

function clusterIdOf(number: number): string {
  return `00000000-0000-4000-8000-${String(number).padStart(12, "0")}`;
}

function addressOf({ name }: StandbyNode): { name: string; peerAddress: string } {
  return { name, peerAddress: `${name}:1` };
}
