/**
 * Spreads each shard's leader, addresses and health by gossip. These are hints for redirects and for the CLUSTER commands: every node of
 * a shard serves its keys, so a wrong hint costs a forwarded request or a reconnect and never correctness.
 *
 * A node that is in contact with its leader describes its own shard. Of two hints for a shard, the higher term wins, and then the one
 * whose author heard from the leader more recently. Hints carry an age instead of a time, because shards share no clock.
 */
import { isMissing } from "../replica/members/liveness-view.ts";
import type { ReplicaView } from "../replica/replica-view.ts";
import type { ShardNode, ShardStatus, ShardsView } from "./shards-view.ts";
import { isAnnouncedIn, isLocationName } from "../../engine/membership/regions.ts";
import { joinedShards, shardOf, SHARDS_MAX } from "../../engine/shards/slot-map.ts";
import type { Shard, ShardMember } from "../../engine/shards/slot-map.ts";

export const EXCHANGE_INTERVAL_MS = 1000;
/** A shard whose leader has not been heard of for this long is out of contact. */
export const CONTACT_TIMEOUT_MS = 10_000;
/** If gossip has brought nothing newer than this, the shard itself is asked. */
const OVERDUE_MS = CONTACT_TIMEOUT_MS / 2;
const KIND = "hints";
const CALL_TIMEOUT_MS = 2000;
/** IDs, names and addresses go into error replies and the lines of CLUSTER NODES. */
const WORD = /^[!-~]{1,300}$/;

interface Hint {
  readonly shardId: number;
  readonly clusterId: string;
  readonly term: number;
  /** The leader is the first. */
  readonly nodes: readonly ShardNode[];
  /** The time since the leader was last heard. */
  readonly ageMs: number;
  /** The author's revisions of the shared state. Nodes of release 0.2.0 leave it out. */
  readonly shared?: SharedRevisions;
}

export interface SharedRevisions {
  /** The cluster ID of the first shard (shard 0), which holds the shared state and assigned the revisions. */
  readonly first: string;
  /** The revisions of the users, the definitions and, from feature level 11 on, the settings. */
  readonly revisions: readonly number[];
}

export interface HintPorts {
  readonly shards: Pick<ShardsView, "slots" | "calls">;
  readonly replica: Pick<
    ReplicaView,
    | "nodeId"
    | "term"
    | "leaderId"
    | "leaderSilenceMs"
    | "appliedIndex"
    | "members"
    | "membership"
    | "gossip"
    | "liveness"
  >;
  /** See ShardPorts. */
  readonly hasPlaintextPort: boolean;
  readonly region: string;
  sharedRevisions(): SharedRevisions;
  onNewLeader(shardId: number, name: string): void;
  /** A monotonic clock. */
  nowMs(): number;
  /** Runs `run` once after `delayMs`, and returns the function that cancels it. */
  after(delayMs: number, run: () => void): () => void;
  random(): number;
}

export class LeaderHints {
  readonly #ports: HintPorts;
  /** The hints of the other shards, by ID. */
  readonly #hints = new Map<number, { readonly hint: Hint; readonly heardAtMs: number }>();
  /** The node of each other shard that has last exchanged hints with this one, by shard ID. */
  readonly #reached = new Map<number, string>();
  #announcedTerm = 0;
  #cancelTimer: (() => void) | null = null;
  #isStopped = false;

  constructor(ports: HintPorts) {
    this.#ports = ports;
    ports.shards.calls.serve(KIND, (body, reply, from) => {
      this.#merge(body, ports.nowMs());
      this.#reached.set(from.shardId, from.name);
      reply({ ok: true, body: this.#all() });
    });
  }

  /** To be called several times a second. It starts the gossip once the cluster is sharded, and announces a new leader. */
  check(): void {
    const { shards, replica } = this.#ports;
    if (!shards.slots.isSharded || this.#isStopped) return;
    if (this.#cancelTimer === null) this.#gossip();
    if (replica.term() === this.#announcedTerm || replica.leaderId() !== replica.nodeId) return;
    this.#announcedTerm = replica.term();
    for (const shard of this.#others()) {
      for (const member of shard.members) this.#exchange(shard.id, member);
    }
  }

  stop(): void {
    this.#isStopped = true;
    this.#cancelTimer?.();
  }

  /** See ShardsView.statusOf. */
  statusOf(shardId: number): ShardStatus {
    const status = this.#wholeStatusOf(shardId);
    const nodes = status.nodes.filter(({ learner = false, location }) =>
      isAnnouncedIn(this.#ports.region, { learner, location }),
    );
    return nodes.length === status.nodes.length ? status : { ...status, nodes };
  }

  #wholeStatusOf(shardId: number): ShardStatus {
    const { record } = this.#ports.shards.slots;
    if (record === null || record.id === shardId) return this.#ownStatus();
    const shard = shardOf(record.map, shardId);
    const hint = shard === undefined ? null : this.#hintOf(shard);
    if (hint !== null && hint.ageMs < CONTACT_TIMEOUT_MS) {
      return { term: hint.term, isInContact: true, nodes: hint.nodes };
    }
    const reached = this.#reached.get(shardId);
    // The map does not say which members are a standby, so a node in a region names only the first one, which is a voter.
    const listed = shard?.members.slice(0, this.#ports.region === "" ? Infinity : 1);
    const nodes = (hint?.nodes ?? listed ?? []).map((node): ShardNode => {
      const unknown = { tlsAddress: null, httpAddress: null, appliedIndex: 0 };
      return { ...unknown, ...node, isUp: node.name === reached };
    });
    return { term: hint?.term ?? 0, isInContact: false, nodes: withFirst(nodes, (n) => n.isUp) };
  }

  /** Another shard's revisions of the shared state, according to its latest hint. */
  sharedRevisionsOf(shard: Shard): SharedRevisions | undefined {
    return this.#hintOf(shard)?.shared;
  }

  #ownStatus(): ShardStatus {
    const { replica, hasPlaintextPort } = this.#ports;
    const records = replica.membership.all();
    const rows = replica.gossip.rows();
    const nodes = replica.members().map((member): ShardNode => {
      const { id, name, clientAddress, isSelf, learner, location } = member;
      const facts = rows.find((row) => row.id === id)?.facts;
      const tlsAddress = records.find((record) => record.id === id)?.tlsAddress ?? null;
      return {
        id,
        name,
        clientAddress,
        learner,
        ...(location === undefined ? {} : { location }),
        tlsAddress: hasPlaintextPort ? tlsAddress : null,
        httpAddress: facts?.addresses?.http ?? null,
        isUp: isSelf || (member.connected && !isMissing(replica.liveness.of(id).health)),
        appliedIndex: isSelf
          ? replica.appliedIndex()
          : (facts?.appliedIndex ?? member.matchIndex ?? 0),
      };
    });
    const leaderId = replica.leaderId();
    const isInContact =
      replica.leaderSilenceMs() < CONTACT_TIMEOUT_MS &&
      nodes.some(({ id, isUp }) => isUp && id === leaderId);
    const masterId = isInContact ? leaderId : replica.nodeId;
    return { term: replica.term(), isInContact, nodes: withFirst(nodes, (n) => n.id === masterId) };
  }

  #others(): readonly Shard[] {
    const { record } = this.#ports.shards.slots;
    return record === null ? [] : joinedShards(record.map).filter(({ id }) => id !== record.id);
  }

  /** A restored group has another cluster ID, and its terms are not comparable with the former ones. */
  #hintOf({ id, clusterId }: Shard): Hint | null {
    const known = this.#hints.get(id);
    if (known === undefined || known.hint.clusterId !== clusterId) return null;
    return { ...known.hint, ageMs: this.#ports.nowMs() - known.heardAtMs };
  }

  #all(): readonly Hint[] {
    const { shards, replica } = this.#ports;
    const hints = this.#others().flatMap((shard) => this.#hintOf(shard) ?? []);
    const { record } = shards.slots;
    const { term, isInContact, nodes } = this.#ownStatus();
    if (record === null || !isInContact) return hints;
    const ageMs = replica.leaderSilenceMs();
    const shared = this.#ports.sharedRevisions();
    return [
      ...hints,
      { shardId: record.id, clusterId: record.clusterId, term, nodes, ageMs, shared },
    ];
  }

  #gossip(): void {
    this.#cancelTimer = this.#ports.after(EXCHANGE_INTERVAL_MS, () => this.#gossip());
    const others = this.#others();
    const chosen = this.#anyOf(others);
    for (const shard of others) {
      // Until the first hint, this node names only one member, and half of the members may be down with their region.
      if (this.#ports.region !== "" && this.#hintOf(shard) === null) {
        for (const member of shard.members) this.#exchange(shard.id, member);
        continue;
      }
      const isOverdue = (this.#hintOf(shard)?.ageMs ?? Infinity) >= OVERDUE_MS;
      const member = shard === chosen || isOverdue ? this.#anyOf(shard.members) : undefined;
      if (member !== undefined) this.#exchange(shard.id, member);
    }
  }

  #anyOf<Item>(items: readonly Item[]): Item | undefined {
    return items.at(Math.floor(this.#ports.random() * items.length));
  }

  /** A failure needs no handling of its own: the shard's hint grows old, and the shard is then reported as out of contact. */
  #exchange(shardId: number, member: ShardMember): void {
    const askedAtMs = this.#ports.nowMs();
    const call = { kind: KIND, body: this.#all(), timeoutMs: CALL_TIMEOUT_MS };
    this.#ports.shards.calls.callMember(shardId, member, call, (outcome) => {
      if (outcome.ok) {
        this.#reached.set(shardId, member.name);
        this.#merge(outcome.body, askedAtMs);
      } else if (this.#reached.get(shardId) === member.name) this.#reached.delete(shardId);
    });
  }

  /** Ignores what is malformed, and hints for groups that this node's map does not list. */
  #merge(body: unknown, sentAtMs: number): void {
    if (!Array.isArray(body) || body.length > SHARDS_MAX) return;
    const others = new Map(this.#others().map((shard) => [shard.id, shard]));
    for (const hint of body.filter(isHint)) {
      const shard = others.get(hint.shardId);
      if (shard?.clusterId !== hint.clusterId) continue;
      const known = this.#hintOf(shard);
      const heardAtMs = sentAtMs - hint.ageMs;
      const isNewer =
        known === null ||
        hint.term > known.term ||
        (hint.term === known.term && this.#ports.nowMs() - heardAtMs <= known.ageMs);
      if (!isNewer) continue;
      this.#hints.set(shard.id, { hint, heardAtMs });
      if (hint.term !== known?.term) this.#ports.onNewLeader(shard.id, hint.nodes[0].name);
    }
  }
}

function withFirst(
  nodes: readonly ShardNode[],
  isFirst: (node: ShardNode) => boolean,
): readonly ShardNode[] {
  return nodes.toSorted((one, other) => Number(isFirst(other)) - Number(isFirst(one)));
}

function isHint(value: unknown): value is Hint {
  const { term, ageMs, nodes, shared } = (value ?? {}) as Partial<Hint>;
  if (shared !== undefined && !Array.isArray((shared as SharedRevisions | null)?.revisions))
    return false;
  const hasNodes = Array.isArray(nodes) && nodes.length > 0 && nodes.every(isNode);
  return hasNodes && Number.isSafeInteger(term) && typeof ageMs === "number" && ageMs >= 0;
}

function isNode(value: unknown): boolean {
  const node = (value ?? {}) as Partial<ShardNode>;
  const isWord = (text: unknown): boolean => typeof text === "string" && WORD.test(text);
  return (
    [node.id, node.name, node.clientAddress].every(isWord) &&
    [node.tlsAddress, node.httpAddress].every((address) => address === null || isWord(address)) &&
    typeof node.isUp === "boolean" &&
    (node.location === undefined ||
      [node.location?.region, node.location?.zone].every(isLocationName)) &&
    Number.isSafeInteger(node.appliedIndex)
  );
}
