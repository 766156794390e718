/** Publish and subscribe: connects local subscriptions with the other nodes. */
import type { NodeId } from "@ferrite/raft";
import type { ClientView, ClientSubscriptions } from "../../security/client/client-view.ts";
import type { SubscriptionKind, Publication } from "../../engine/commands/views/pubsub-view.ts";
import type { ShardsView } from "../../cluster/shards/shards-view.ts";
import { encodeReply } from "../../engine/resp/encoded-reply.ts";
import { hasSlot, slotOf, type SlotRanges } from "../../engine/shards/slots.ts";
import type { MessageReceiver } from "../../cluster/replica/peers/pubsub-relay.ts";
import type { ReplicaView } from "../../cluster/replica/replica-view.ts";
import { deliversInApply } from "../../engine/replay/level-rules.ts";
import type { MessageWord } from "../../cluster/replica/transport.ts";
import { Deliveries, Subscriptions, KINDS } from "./subscriptions.ts";
import { DueBatches, Inbox } from "./inbox.ts";
import { LogLimiter } from "../../platform/logging/log-limiter.ts";
import type { ServerLogger } from "../../platform/logging/server-logger.ts";
import { NameSet } from "../../engine/commands/registry/name-map.ts";
import { GapWatch, type MessageKind } from "./gap-watch.ts";
import {
  NodeRequests,
  PeerQuestions,
  SubscriptionQuery,
  type PubSubTransport,
} from "./peer-questions.ts";
import { ReplicatedCounts } from "./replicated-counts.ts";
import { PEER_REPLY_MS_MAX } from "./limits.ts";
import { emptyBatch } from "./message-batch.ts";
import { OtherShards, Outbox, type Done } from "./outbox.ts";
import type { MessageCounts, MessageListener } from "../../engine/state-machine/key-changes.ts";
import { mayGetKeyspaceEvents } from "./keyspace-events.ts";

const LOG_INTERVAL_MS = 10_000;
const UNCONFIRMED =
  "UNKNOWNOUTCOME this node cannot reach a quorum, so the message may have reached only its own subscribers";

const RECEIVES: Readonly<Record<MessageKind, (own: ClientSubscriptions) => boolean>> = {
  plain: ({ channel, pattern }) => channel.size + pattern.size > 0,
  shard: ({ shard }) => shard.size > 0,
  any: () => true,
};

/** Counted since the node started. */
export class PubSubCounters {
  /** Messages published by this node's clients. */
  published = 0;
  /** Deliveries to this node's clients, counted per receiver. */
  delivered = 0;
  /** Messages published here, counted once per member that did not acknowledge them in time. */
  unconfirmed = 0;
  /** Deliveries skipped while this node's ACL state was stale. */
  withheld = 0;
  /** Subscribers disconnected for not reading their messages. */
  droppedClients = 0;
  /** Subscribers disconnected because they may have missed a message. */
  interruptedClients = 0;
}

export interface PubSubPorts {
  readonly post: PubSubTransport;
  readonly shards: ShardsView;
  readonly replica: Pick<ReplicaView, "clusterId" | "isCatchingUp" | "membership">;
  readonly logger: Pick<ServerLogger, "warn">;
  nowMs(): number;
  after(milliseconds: number, run: () => void): void;
  publicationBytesMax(): number;
  /** Whether earlier output is still being sent to clients. */
  isSendingBehind(): boolean;
  /** Called when the first subscription starts or the last one ends. */
  audienceChanged(hasAny: boolean): void;
  /** False while this node's ACL state is stale. */
  knowsUsers(): boolean;
}

export class PubSub implements MessageReceiver, MessageListener {
  readonly counters: PubSubCounters = new PubSubCounters();
  readonly #ports: PubSubPorts;
  readonly #subscriptions = new Subscriptions();
  readonly #deliveries = new Deliveries(this.#subscriptions, {
    knowsUsers: () => this.#ports.knowsUsers(),
    withheld: (count, clients) => {
      this.counters.withheld += count;
      this.#interrupt([...clients]);
    },
  });
  readonly #questions: PeerQuestions;
  /** Like `names` and `counts`, but asks all reachable nodes. */
  readonly everywhere: SubscriptionQuery;
  readonly outbox: Outbox;
  readonly due: DueBatches;
  readonly #inbox: Inbox;
  readonly #otherShards: OtherShards;
  readonly requests: NodeRequests;
  readonly #gaps: GapWatch;
  readonly replicated: ReplicatedCounts;
  readonly #logLimiter = new LogLimiter(LOG_INTERVAL_MS);

  constructor(ports: PubSubPorts) {
    const { post, shards, replica } = ports;
    this.#ports = ports;
    const nowMs = (): number => ports.nowMs();
    this.#questions = new PeerQuestions(post, nowMs);
    this.everywhere = new SubscriptionQuery(this.#subscriptions, this.#questions);
    const { counters } = this;
    const subscriptions = this.#subscriptions;
    const shared = {
      post,
      shards,
      nowMs,
      after: (milliseconds: number, run: () => void): void => ports.after(milliseconds, run),
      unconfirmed: (count: number): void => void (counters.unconfirmed += count),
      delivered: (count: number): void => void (counters.delivered += count),
      origin: () => this.#gaps.origin(),
      arrived: (batch: Buffer, from?: NodeId): number =>
        this.#gaps.arrived(batch, from !== undefined),
      answer: (request: Buffer, reply: (bytes: Buffer) => void) =>
        this.requests.answer(request, false, reply),
    };
    this.outbox = new Outbox({ ...shared, questions: this.#questions });
    this.due = new DueBatches({
      deliverRun: (publications, receivers) => this.#deliveries.deliverRun(publications, receivers),
      hasSubscribers: () => !subscriptions.isEmpty,
      isSendingBehind: () => ports.isSendingBehind(),
      soon: (run) => post.soon(run),
    });
    this.#inbox = new Inbox({ ...shared, due: this.due });
    this.#otherShards = new OtherShards({ ...shared, due: this.due });
    const peers = () => post.others().map((name) => ({ name, shardId: null }));
    const requests = new NodeRequests([{ questions: this.#questions, peers }, this.#otherShards]);
    this.requests = requests;
    this.#gaps = new GapWatch({
      post,
      requests,
      clusterId: () => replica.clusterId,
      deliversInApply: () => deliversInApply(replica.membership.featureLevel()),
      hasSubscribers: () => !subscriptions.isEmpty,
      wouldMiss: (atMs) =>
        !subscriptions.isEmpty && subscriptions.clientsSince(atMs, RECEIVES.plain).length > 0,
      missed: (kind, atMs) => this.#interrupt(subscriptions.clientsSince(atMs, RECEIVES[kind])),
    });
    const overflowed = (): void =>
      this.#warn(
        "too many channels have subscribers, so scripts and transactions do not count them all",
      );
    this.replicated = new ReplicatedCounts({ post, shards, requests, subscriptions, overflowed });
    post.receiver = this;
  }

  // ---- subscriptions --------------------------------------------------------------------------------------------

  /** Does nothing if the client is already subscribed. */
  subscribe(client: ClientView, kind: SubscriptionKind, name: string): void {
    const wasEmpty = this.#subscriptions.isEmpty;
    this.#subscriptions.add(client, kind, name, this.#ports.post.monotonicMs());
    this.replicated.changed(kind, name);
    if (wasEmpty) this.#ports.audienceChanged(true);
  }

  /** Does nothing if the client is not subscribed. */
  unsubscribe(client: ClientView, kind: SubscriptionKind, name: string): void {
    this.#less(() => this.#subscriptions.remove(client, kind, name));
    this.replicated.changed(kind, name);
  }

  /** Removes all of a client's subscriptions, on RESET or disconnect. */
  forget(client: ClientView): void {
    const own = client.subscriptions;
    if (own === null) return;
    this.#less(() => this.#subscriptions.removeAll(client));
    for (const kind of KINDS) for (const name of own[kind]) this.replicated.changed(kind, name);
  }

  /** A snapshot has replaced the keys, without events for its changes. */
  missedKeyspaceEvents(): void {
    this.#interrupt(this.#subscriptions.clientsSince(Infinity, mayGetKeyspaceEvents));
  }

  /** As with Redis, only a closed connection tells a subscriber that it has missed messages. */
  #interrupt(clients: readonly ClientView[]): void {
    if (clients.length === 0) return;
    this.counters.interruptedClients += clients.length;
    this.#warn("closing subscribers that may have missed messages, so that they subscribe again");
    for (const client of clients) {
      client.close(true);
      this.forget(client);
    }
  }

  #warn(message: string): void {
    const passed = this.#logLimiter.pass(message, this.#ports.nowMs());
    if (passed !== null) this.#ports.logger.warn(passed, message);
  }

  /** Ends the subscriptions to shard channels in slots that have moved. Cluster clients then subscribe at the new owner. */
  slotsLeft(slots: SlotRanges): void {
    for (const name of this.#subscriptions.names("shard", null)) {
      const channel = Buffer.from(name, "latin1");
      if (!hasSlot(slots, slotOf(channel))) continue;
      for (const client of this.#subscriptions.clientsOf("shard", name)) {
        this.unsubscribe(client, "shard", name);
        const notice = encodeReply(client.protocol, (reply) => {
          reply.push(3);
          reply.bulkText("sunsubscribe");
          reply.bulk(channel);
          reply.integer(client.subscriptions?.shard.size ?? 0);
        });
        client.push(notice);
      }
    }
  }

  /** Records that a subscriber is disconnected because it did not read its messages. */
  dropped(client: ClientView): void {
    if (client.subscriptions !== null) this.counters.droppedClients++;
  }

  /** Returns the distinct subscribed names in this shard that match `pattern`. See `SubscribersView.names` for the other nodes. */
  names(kind: SubscriptionKind, pattern: string | null): readonly string[] | null {
    const { post } = this.#ports;
    const table = post.subscribers();
    const elsewhere = table === null ? [] : table.names(kind, pattern, post.nodeId);
    if (elsewhere === null) return null;
    return [...new NameSet([...this.#subscriptions.names(kind, pattern), ...elsewhere])];
  }

  /** Returns the number of subscribers of each name, as `names` finds them. */
  counts(kind: SubscriptionKind, names: readonly string[]): readonly number[] {
    const { post } = this.#ports;
    const table = post.subscribers();
    return names.map(
      (name) =>
        this.#subscriptions.count(kind, name) + (table?.count(kind, name, post.nodeId) ?? 0),
    );
  }

  /** Returns the number of subscribers of each name on this node. */
  ownCounts(kind: SubscriptionKind, names: readonly string[]): readonly number[] {
    return names.map((name) => this.#subscriptions.count(kind, name));
  }

  /** Returns the number of distinct subscribed names of a kind on this node. */
  size(kind: SubscriptionKind): number {
    return this.#subscriptions.size(kind);
  }

  #less(remove: () => void): void {
    const wasEmpty = this.#subscriptions.isEmpty;
    remove();
    if (!wasEmpty && this.#subscriptions.isEmpty) this.#ports.audienceChanged(false);
  }

  // ---- messages -------------------------------------------------------------------------------------------------

  /** The largest combined size of channel and message that can be relayed. */
  get publicationBytesMax(): number {
    return this.#ports.publicationBytesMax();
  }

  /** Delivers to this node's subscribers, and returns the number of deliveries. */
  deliver(publication: Publication): number {
    const receivers = this.#deliveries.deliver(publication);
    this.counters.delivered += receivers;
    return receivers;
  }

  /** For a message or event of the log. Entries that are replayed after a start may be old or new, so they close its subscribers. */
  deliverApplied(publication: Publication): void {
    if (this.#ports.replica.isCatchingUp()) this.#deliveries.withhold(publication, 1);
    else this.deliver(publication);
  }

  logged(publication: Publication, number: number, isOwn: boolean): void {
    if (isOwn) this.counters.published++;
    this.deliverApplied(publication);
    const { shards, replica } = this.#ports;
    if (publication.isShard || !shards.isSharded) return;
    const origin = this.#gaps.logged(number);
    if (replica.isCatchingUp()) return;
    if (publication.channel.length + publication.message.length > this.publicationBytesMax)
      return this.#warn(
        "a script published a message that is too large for other shards, so their subscribers are closed",
      );
    this.#otherShards.outbox.addLogged(publication, origin);
  }

  skipped(kind: keyof MessageCounts, number: number): void {
    if (kind === "plain") this.#gaps.logged(number);
    this.#interrupt(this.#subscriptions.clientsSince(Infinity, RECEIVES[kind]));
  }

  /** Gives up a message that cannot be sent. The subscribers that miss it are closed. */
  discard(publication: Publication): void {
    this.#deliveries.withhold(publication, 1);
    this.#gaps.published(publication.isShard);
  }

  /** Returns the number of deliveries that `deliver` would make. */
  receivers(publication: Pick<Publication, "isShard" | "channel">): number {
    return this.#subscriptions.each(publication, () => undefined);
  }

  /** Like `receivers`, plus the replicated counts of all other nodes. */
  allReceivers(publication: Pick<Publication, "isShard" | "channel">): number {
    const { post } = this.#ports;
    return (
      this.receivers(publication) + (post.subscribers()?.receivers(publication, post.nodeId) ?? 0)
    );
  }

  /**
   * Delivers to the subscribers of all other reachable nodes, and calls `done`, possibly synchronously, with the number
   * of deliveries or an error. A node delivers only after it has applied `afterIndex`, so a subscriber that then reads sees the
   * publisher's writes. Null means the entry that is being applied, or the last applied one.
   */
  relay(
    publication: Publication,
    afterIndex: number | null,
    done?: (receivers: number | string) => void,
  ): void {
    this.counters.published++;
    const crossesShards = !publication.isShard && this.#ports.shards.isSharded;
    let open = crossesShards ? 3 : 2;
    let total = 0;
    let lacksWitness = false;
    const add: Done = (receivers, isAlone) => {
      total += receivers;
      lacksWitness ||= isAlone;
      if (--open > 0 || done === undefined) return;
      if (!lacksWitness) return done(total);
      return this.#gaps.findWitness((isFound) => done(isFound ? total : UNCONFIRMED));
    };
    this.outbox.add(publication, afterIndex, add);
    if (crossesShards)
      this.#otherShards.outbox.add(publication, 0, (receivers) => add(receivers, false));
    // A batch notes the position before its first message, and a witness must get the one after it.
    this.#gaps.published(publication.isShard);
    add(0, false);
  }

  // ---- the other nodes ------------------------------------------------------------------------------------------

  /**
   * Calls `done` once, possibly synchronously, when all reachable nodes have applied `index` (null as in `relay`). It
   * gives up after `timeoutMs`, or about a second.
   */
  whenOthersApplied(index: number | null, timeoutMs: number, done: () => void): void {
    const { post } = this.#ports;
    let isOver = false;
    const over = (): void => {
      if (isOver) return;
      isOver = true;
      done();
    };
    if (timeoutMs < PEER_REPLY_MS_MAX) this.#ports.after(timeoutMs, over);
    const bytes = emptyBatch({
      incarnation: post.incarnation,
      afterIndex: index ?? post.reachedIndex(),
    });
    this.#questions.ask({ kind: "messages", bytes, answered: () => undefined, over });
  }

  received(from: NodeId, word: MessageWord): void {
    switch (word.kind) {
      case "messages":
        return this.#inbox.received(from, word);
      case "subscriptionsAsk":
        return this.#notify(from, word);
      case "receivers":
      case "subscriptionsTell":
        return this.#questions.answered(from, word);
    }
  }

  disconnected(peer: NodeId): void {
    this.#questions.disconnected(peer);
    this.requests.onDisconnected({ name: peer, shardId: null });
  }

  /** Call every 250 ms. */
  runMaintenance(): void {
    this.#questions.giveUpLate();
    this.#inbox.releaseLate();
    this.#otherShards.questions.giveUpLate();
    this.#gaps.tick();
    this.replicated.tick();
  }

  #notify(from: NodeId, { requestId, bytes }: MessageWord): void {
    const { post } = this.#ports;
    const question = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    const reply = (answer: Buffer): void => {
      post.send(from, { kind: "subscriptionsTell", requestId, bytes: answer });
      post.flush();
    };
    if (!this.requests.answer(question, true, reply)) reply(this.everywhere.answer(question));
  }
}
