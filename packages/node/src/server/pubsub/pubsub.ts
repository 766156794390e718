/** Publish and subscribe: connects local subscriptions with the other nodes. */
import type { NodeId } from "@ferrite/raft";
import type { ClientView } from "../../engine/commands/views/client-view.ts";
import type { SubscriptionKind } from "../../engine/commands/views/client-subscriptions.ts";
import type { Publication, PubSubView } from "../../engine/commands/views/pubsub-view.ts";
import type { ShardsView } from "../../engine/commands/views/shards-view.ts";
import { encodeReply } from "../../engine/resp/encoded-reply.ts";
import { hasSlot, slotOf, type SlotRanges } from "../../engine/shards/slots.ts";
import type { MessageReceiver } from "../../cluster/replica/pubsub-relay.ts";
import type { MessageWord } from "../../cluster/replica/transport.ts";
import { Deliveries } from "./deliveries.ts";
import { DueBatches } from "./due-batches.ts";
import { Inbox } from "./inbox.ts";
import { PEER_REPLY_MS_MAX } from "./limits.ts";
import { emptyBatch } from "./message-batch.ts";
import { OtherShards } from "./other-shards.ts";
import { Outbox } from "./outbox.ts";
import { PeerQuestions } from "./peer-questions.ts";
import type { PubSubTransport } from "./transport.ts";
import { Subscriptions } from "./subscriptions.ts";
import { SubscriptionQuery } from "./subscription-query.ts";

/** Counted since the node started. */
export interface PubSubCounters {
  /** Messages published by this node's clients. */
  published: number;
  /** Deliveries to this node's clients, counted per receiver. */
  delivered: number;
  /** Messages published here, counted once per member that did not acknowledge them in time. */
  unconfirmed: number;
  /** Deliveries skipped while this node's ACL state was stale. */
  withheld: number;
  /** Subscribers disconnected for not reading their messages. */
  droppedClients: number;
}

export interface PubSubPorts {
  readonly post: PubSubTransport;
  readonly shards: ShardsView;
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

export class PubSub implements PubSubView, MessageReceiver {
  readonly counters: PubSubCounters = {
    published: 0,
    delivered: 0,
    unconfirmed: 0,
    withheld: 0,
    droppedClients: 0,
  };
  readonly #ports: PubSubPorts;
  readonly #subscriptions = new Subscriptions();
  readonly #deliveries = new Deliveries(this.#subscriptions, {
    knowsUsers: () => this.#ports.knowsUsers(),
    withheld: (count) => void (this.counters.withheld += count),
  });
  readonly #questions: PeerQuestions;
  readonly #survey: SubscriptionQuery;
  readonly #outbox: Outbox;
  readonly #due: DueBatches;
  readonly #inbox: Inbox;
  readonly #otherShards: OtherShards;

  constructor(ports: PubSubPorts) {
    const { post } = ports;
    this.#ports = ports;
    const nowMs = (): number => ports.nowMs();
    this.#questions = new PeerQuestions(post, nowMs);
    this.#survey = new SubscriptionQuery(this.#subscriptions, this.#questions);
    const after: PubSubPorts["after"] = (milliseconds, run) => ports.after(milliseconds, run);
    const soon = (run: () => void): void => post.soon(run);
    const unconfirmed = (count: number): void => void (this.counters.unconfirmed += count);
    const delivered = (count: number): void => void (this.counters.delivered += count);
    this.#outbox = new Outbox({ post, questions: this.#questions, after, unconfirmed });
    this.#due = new DueBatches({
      deliverRun: (publications, receivers) => this.#deliveries.deliverRun(publications, receivers),
      isSendingBehind: () => ports.isSendingBehind(),
      soon,
    });
    const inbound = { nowMs, due: this.#due, delivered };
    this.#inbox = new Inbox({ post, ...inbound });
    const { shards } = ports;
    this.#otherShards = new OtherShards({ shards, soon, after, unconfirmed, ...inbound });
    post.receiver = this;
  }

  // ---- subscriptions --------------------------------------------------------------------------------------------

  subscribe(client: ClientView, kind: SubscriptionKind, name: string): void {
    const wasEmpty = this.#subscriptions.isEmpty;
    this.#subscriptions.add(client, kind, name);
    if (wasEmpty) this.#ports.audienceChanged(true);
  }

  unsubscribe(client: ClientView, kind: SubscriptionKind, name: string): void {
    this.#less(() => this.#subscriptions.remove(client, kind, name));
  }

  forget(client: ClientView): void {
    if (client.subscriptions !== null) this.#less(() => this.#subscriptions.removeAll(client));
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

  dropped(client: ClientView): void {
    if (client.subscriptions !== null) this.counters.droppedClients++;
  }

  size(kind: SubscriptionKind): number {
    return this.#subscriptions.size(kind);
  }

  names(kind: SubscriptionKind, pattern: string | null): readonly string[] {
    return this.#subscriptions.names(kind, pattern);
  }

  counts(kind: SubscriptionKind, names: readonly string[]): readonly number[] {
    return names.map((name) => this.#subscriptions.count(kind, name));
  }

  #less(remove: () => void): void {
    const wasEmpty = this.#subscriptions.isEmpty;
    remove();
    if (!wasEmpty && this.#subscriptions.isEmpty) this.#ports.audienceChanged(false);
  }

  // ---- messages -------------------------------------------------------------------------------------------------

  get publicationBytesMax(): number {
    return this.#ports.publicationBytesMax();
  }

  deliver(publication: Publication): number {
    const receivers = this.#deliveries.deliver(publication);
    this.counters.delivered += receivers;
    return receivers;
  }

  /** See DueBatches.goOn. */
  goOn(): void {
    this.#due.goOn();
  }

  receivers(publication: Pick<Publication, "isShard" | "channel">): number {
    return this.#subscriptions.each(publication, () => undefined);
  }

  relay(
    publication: Publication,
    afterIndex: number | null,
    done: (receivers: number) => void,
  ): void {
    this.counters.published++;
    if (publication.isShard || !this.#ports.shards.isSharded) {
      return this.#outbox.add(publication, afterIndex, done);
    }
    let first: number | null = null;
    const add = (receivers: number): void => {
      if (first === null) first = receivers;
      else done(first + receivers);
    };
    this.#outbox.add(publication, afterIndex, add);
    this.#otherShards.relay(publication, add);
  }

  /** See Outbox.accompany. */
  accompany(run: () => void): boolean {
    return this.#outbox.accompany(run);
  }

  // ---- the other nodes ------------------------------------------------------------------------------------------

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

  allNames(
    kind: SubscriptionKind,
    pattern: string | null,
    done: (names: readonly string[]) => void,
  ): void {
    this.#survey.names(kind, pattern, done);
  }

  allCounts(
    kind: SubscriptionKind,
    names: readonly string[],
    done: (counts: readonly number[]) => void,
  ): void {
    this.#survey.counts(kind, names, done);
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
  }

  /** Call a few times per second to enforce timeouts. */
  runMaintenance(): void {
    this.#questions.giveUpLate();
    this.#inbox.releaseLate();
    this.#otherShards.runMaintenance();
  }

  #notify(from: NodeId, { requestId, bytes }: MessageWord): void {
    const { post } = this.#ports;
    const question = Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length);
    post.send(from, {
      kind: "subscriptionsTell",
      requestId,
      bytes: this.#survey.answer(question),
    });
    post.flush();
  }
}
