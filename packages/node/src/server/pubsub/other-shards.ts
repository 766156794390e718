/**
 * PUBLISH between shards. Every batch goes to every node of the other shards, as it does to the members of this one, and each replies
 * with its receivers. The log position in a batch means nothing in another shard, so it is delivered at once.
 */
import type { ShardsView } from "../../cluster/shards/shards-view.ts";
import { joinedShards, type ShardMember, type SlotMap } from "../../engine/shards/slot-map.ts";
import type { MessageWord } from "../../cluster/replica/transport.ts";
import { asBuffer } from "../../engine/state-machine/batch.ts";
import type { DueBatches } from "./inbox.ts";
import { PEER_REPLY_BYTES_PER_MS, SHARD_BATCH_TIMEOUT_MS } from "./limits.ts";
import { PeerQuestions, type Peer, type PeerGroup } from "./peer-questions.ts";
import { countsOf, Outbox, type OutboxPorts } from "./outbox.ts";
import { relayWithoutPeers, type PubSubTransport } from "./transport.ts";

const KIND = "publish";
/** A request of peer-questions.ts. */
const REQUEST_KIND = "node";

export interface OtherShardsPorts extends Pick<OutboxPorts, "after" | "unconfirmed" | "origin"> {
  readonly incarnation: number;
  readonly shards: ShardsView;
  readonly due: DueBatches;
  readonly soon: PubSubTransport["soon"];
  readonly nowMs: () => number;
  /** Counts the local receivers of a message from another shard. */
  delivered(count: number): void;
  /** See GapWatch.arrived. */
  arrived(batch: Buffer): void;
  /** See NodeRequests.answer. */
  answer(request: Buffer): Buffer | null;
}

export class OtherShards implements PeerGroup {
  readonly #shards: ShardsView;
  readonly questions: PeerQuestions;
  readonly outbox: Outbox;
  /** The nodes of the other shards by name, according to `#map`. */
  #nodes = new Map<string, { readonly shardId: number; readonly member: ShardMember }>();
  #map: SlotMap | null = null;

  constructor(ports: OtherShardsPorts) {
    const { shards, due, soon, after, unconfirmed, origin, incarnation } = ports;
    this.#shards = shards;
    const post: PubSubTransport = {
      ...relayWithoutPeers(),
      soon,
      incarnation,
      peers: () => [...this.#currentNodes().keys()],
      others: () => [...this.#currentNodes().keys()],
      send: (name, word) => this.#send(name, word),
    };
    this.questions = new PeerQuestions(post, ports.nowMs);
    this.outbox = new Outbox({ post, questions: this.questions, after, unconfirmed, origin });
    shards.calls.serve(REQUEST_KIND, (body, reply) => {
      const answer = body instanceof Uint8Array ? ports.answer(asBuffer(body)) : null;
      if (answer === null) reply({ ok: false, errorText: "ERR malformed request", isSent: true });
      else reply({ ok: true, body: answer });
    });
    shards.calls.serve(KIND, (body, reply) => {
      if (!(body instanceof Uint8Array)) {
        return reply({ ok: false, errorText: "ERR malformed batch of messages", isSent: true });
      }
      const batch = asBuffer(body);
      ports.arrived(batch);
      due.add(batch, (receivers) => {
        for (const count of receivers) ports.delivered(count);
        reply({ ok: true, body: countsOf(receivers) });
      });
    });
  }

  peers(): readonly Peer[] {
    return [...this.#currentNodes()].map(([name, { shardId }]) => ({ name, shardId }));
  }

  #currentNodes(): ReadonlyMap<string, { shardId: number; member: ShardMember }> {
    const { record } = this.#shards.slots;
    if (record === null) return this.#nodes;
    const { id, map } = record;
    if (map !== this.#map) {
      this.#map = map;
      this.#nodes = new Map();
      for (const { id: shardId, members } of joinedShards(map)) {
        if (shardId === id) continue;
        for (const member of members) this.#nodes.set(member.name, { shardId, member });
      }
    }
    return this.#nodes;
  }

  #send(name: string, { kind, requestId, bytes }: MessageWord): boolean {
    const { shardId, member } = this.#nodes.get(name)!;
    const timeoutMs = SHARD_BATCH_TIMEOUT_MS + Math.ceil(bytes.length / PEER_REPLY_BYTES_PER_MS);
    const call = { kind: kind === "messages" ? KIND : REQUEST_KIND, body: bytes, timeoutMs };
    this.#shards.calls.callMember(shardId, member, call, (outcome) => {
      if (outcome.ok && outcome.body instanceof Uint8Array) {
        this.questions.answered(name, { kind: "receivers", requestId, bytes: outcome.body });
      } else this.questions.failed(name, requestId);
    });
    return true;
  }
}
