/**
 * Sends published messages to the other nodes in batches. While a batch is in flight, the next one waits for its first
 * acknowledgement, and then briefly for more messages (`Gathering`). So fifty clients that publish in a loop cost one
 * batch per round trip instead of twenty.
 */
import type { Publication } from "../../engine/commands/views/pubsub-view.ts";
import * as limits from "./limits.ts";
import {
  LOG_INCARNATION,
  MessageBatch,
  addCounts,
  countsOf,
  readHead,
  type BatchOrigin,
} from "./message-batch.ts";
import {
  PeerQuestions,
  relayWithoutPeers,
  type Peer,
  type PeerGroup,
  type PubSubTransport,
} from "./peer-questions.ts";
import type { CallHandler, ShardsView } from "../../cluster/shards/shards-view.ts";
import { joinedShards, type ShardMember, type SlotMap } from "../../engine/shards/slot-map.ts";
import type { MessageWord } from "../../cluster/replica/transport.ts";
import { asBuffer } from "../../engine/state-machine/batch.ts";
import type { DueBatches } from "./inbox.ts";
import { PEER_REPLY_BYTES_PER_MS, SHARD_BATCH_TIMEOUT_MS } from "./limits.ts";

const KIND = "publish";
/** The log's messages as followers send them. Nodes of release 0.4.0 would deliver every copy, and do not know this kind. */
const COPY_KIND = "publishCopy";
/** A request of peer-questions.ts. */
const REQUEST_KIND = "node";

export interface OtherShardsPorts extends Pick<OutboxPorts, "after" | "unconfirmed" | "origin"> {
  readonly post: Pick<PubSubTransport, "incarnation" | "soon" | "leads">;
  readonly shards: ShardsView;
  readonly due: DueBatches;

  readonly nowMs: () => number;
  /** Counts the local receivers of a message from another shard. */
  delivered(count: number): void;
  /** See GapWatch.arrived. */
  arrived(batch: Buffer): number;
  /** See NodeRequests.answer. */
  answer(request: Buffer, reply: (bytes: Buffer) => void): boolean;
}

/**
 * PUBLISH between shards. Every batch goes to every node of the other shards, as it does to the members of this one, and each replies
 * with its receivers. The log position in a batch means nothing in another shard, so it is delivered at once. Every node
 * sends the messages of its shard's log, so that a failover loses none, and the receiver delivers the first copy of each.
 */
export class OtherShards implements PeerGroup {
  readonly #shards: ShardsView;
  readonly #post: OtherShardsPorts["post"];
  readonly questions: PeerQuestions;
  readonly outbox: Outbox;
  /** The nodes of the other shards by name, according to `#map`. */
  #nodes = new Map<string, { readonly shardId: number; readonly member: ShardMember }>();
  #map: SlotMap | null = null;

  constructor(ports: OtherShardsPorts) {
    const { shards, due } = ports;
    this.#shards = shards;
    this.#post = ports.post;
    const post: PubSubTransport = {
      ...relayWithoutPeers(),
      soon: (run) => ports.post.soon(run),
      incarnation: ports.post.incarnation,
      peers: () => [...this.#currentNodes().keys()],
      others: () => [...this.#currentNodes().keys()],
      send: (name, word) => this.#send(name, word),
    };
    this.questions = new PeerQuestions(post, ports.nowMs);
    this.outbox = new Outbox({ ...ports, post, questions: this.questions });
    shards.calls.serve(REQUEST_KIND, (body, reply) => {
      const send = (bytes: Buffer): void => reply({ ok: true, body: bytes });
      if (!(body instanceof Uint8Array && ports.answer(asBuffer(body), send)))
        reply({ ok: false, errorText: "ERR malformed request", isSent: true });
    });
    const receive: CallHandler = (body, reply) => {
      if (!(body instanceof Uint8Array)) {
        return reply({ ok: false, errorText: "ERR malformed batch of messages", isSent: true });
      }
      const batch = asBuffer(body);
      const done = (receivers: readonly number[]): void => {
        for (const count of receivers) ports.delivered(count);
        reply({ ok: true, body: countsOf(receivers) });
      };
      due.add(batch, done, ports.arrived(batch));
    };
    shards.calls.serve(KIND, receive);
    shards.calls.serve(COPY_KIND, receive);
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
    const call = {
      kind: kind === "messages" ? this.#kindOf(bytes) : REQUEST_KIND,
      body: bytes,
      timeoutMs,
    };
    this.#shards.calls.callMember(shardId, member, call, (outcome) => {
      if (outcome.ok && outcome.body instanceof Uint8Array) {
        this.questions.answered(name, { kind: "receivers", requestId, bytes: outcome.body });
      } else this.questions.failed(name, requestId);
    });
    return true;
  }

  #kindOf(batch: Uint8Array): string {
    const isOfLog = readHead(asBuffer(batch))!.incarnation === LOG_INCARNATION;
    return isOfLog && !this.#post.leads() ? COPY_KIND : KIND;
  }
}

/** Gets the number of receivers on other nodes. `isAlone` means that there are other nodes, and that none has confirmed the message. */
export type Done = (receivers: number, isAlone: boolean) => void;

export interface OutboxPorts {
  readonly post: PubSubTransport;
  readonly questions: PeerQuestions;
  readonly after: GatheringPorts["after"];
  /** Counts messages that may be lost, once for each member that did not acknowledge them in time. */
  readonly unconfirmed: (count: number) => void;
  /** What this node has published before the message that is being added. */
  readonly origin: () => BatchOrigin;
}

export class Outbox {
  readonly #ports: OutboxPorts;
  readonly #post: PubSubTransport;
  readonly #batch = new MessageBatch();
  #waiting: Done[] = [];
  /** The batch holds a message of an entry that is being applied, and cannot be sent before that finishes. */
  #followsApplied = false;
  /** If the batch has messages of the log, the number of the last one. */
  #lastLogged: number | null = null;
  /** The number of batches sent. */
  #sent = 0;
  /** The last batch has no acknowledgement yet. */
  #isOnItsWay = false;
  readonly #gathering: Gathering;
  /** Callbacks to run when the gathered messages are sent. */
  #companions: (() => void)[] = [];
  readonly #send: () => void = () => {
    if (!this.#isOnItsWay && !this.#gathering.isOn) this.#sendBatch();
  };

  constructor(ports: OutboxPorts) {
    this.#ports = ports;
    this.#post = ports.post;
    this.#gathering = new Gathering({ after: ports.after, ended: () => this.#gathered() });
  }

  add(publication: Publication, afterIndex: number | null, done: Done): void {
    if (this.#lastLogged !== null) this.#sendBatch();
    if (this.#batch.count === 0) {
      if (this.#post.peers().length === 0) {
        const others = this.#post.others().length;
        this.#ports.unconfirmed(others);
        return done(0, others > 0);
      }
      this.#batch.origin = this.#ports.origin();
      this.#post.soon(this.#send);
    }
    this.#followsApplied ||= afterIndex === null;
    this.#waiting.push(done);
    this.#append(publication, afterIndex ?? 0);
  }

  /** Adds a message of the log, for which no client waits. A batch has either consecutive ones, or none. */
  addLogged(publication: Publication, origin: BatchOrigin): void {
    const [{ count }] = origin.before;
    if (this.#lastLogged !== count) {
      this.#sendBatch();
      this.#batch.origin = origin;
      this.#post.soon(this.#send);
    }
    this.#lastLogged = count + 1;
    this.#append(publication, 0);
  }

  #append(publication: Publication, afterIndex: number): void {
    this.#batch.add(publication, afterIndex);
    this.#gathering.reached(this.#batch.count);
    if (this.#batch.sizeBytes >= limits.BATCH_BYTES_MAX && !this.#followsApplied) this.#sendBatch();
  }

  /** Defers `run` until the gathered messages are sent. Returns false, without running it, if none are being gathered. */
  accompany(run: () => void): boolean {
    if (!this.#gathering.isOn) return false;
    this.#companions.push(run);
    return true;
  }

  #gathered(): void {
    if (this.#batch.count > 0) this.#post.soon(this.#send);
    for (const run of this.#companions.splice(0)) this.#post.soon(run);
  }

  #sendBatch(): void {
    // The batch was already sent because it was full.
    if (this.#batch.count === 0) return;
    const waiting = this.#waiting;
    this.#waiting = [];
    const receivers = new Float64Array(waiting.length);
    this.#isOnItsWay = true;
    const batch = ++this.#sent;
    const reachedIndex = this.#followsApplied ? this.#post.reachedIndex() : 0;
    this.#followsApplied = false;
    const incarnation = this.#lastLogged === null ? this.#post.incarnation : LOG_INCARNATION;
    this.#lastLogged = null;
    const others = this.#post.others().length;
    let silent = others;
    this.#ports.questions.ask({
      kind: "messages",
      bytes: this.#batch.take(incarnation, reachedIndex),
      answered: (bytes) => {
        silent--;
        addCounts(receivers, bytes);
        this.#arrived(batch, waiting.length);
      },
      over: () => {
        this.#ports.unconfirmed(silent * waiting.length);
        const isAlone = others > 0 && silent === others;
        for (let at = 0; at < waiting.length; at++) waiting[at](receivers[at], isAlone);
        this.#arrived(batch, waiting.length);
      },
    });
  }

  #arrived(batch: number, messages: number): void {
    if (!this.#isOnItsWay || batch !== this.#sent) return;
    this.#isOnItsWay = false;
    this.#gathering.begin(messages + this.#batch.count);
    // Deferred past the replies to this batch, whose clients may publish again.
    if (this.#batch.count > 0) this.#post.soon(this.#send);
  }
}

interface GatheringPorts {
  after(milliseconds: number, run: () => void): void;
  /** Called when all expected messages have arrived, or on timeout. */
  ended(): void;
}

/**
 * Delays a batch briefly to collect more messages. Clients that wait for their replies get them together and then
 * publish again one by one. Sent at once, the first messages would form a batch of their own, and each batch costs one
 * write per subscriber on every node.
 *
 *   batch of 50 ── replies ──> 50 expected ──┬─ all arrive ──────> batch
 *                                            └─ GATHER_MS_MAX ───> batch of those that arrived
 *
 * If few arrive, the next batches do not wait.
 */
export class Gathering {
  readonly #ports: GatheringPorts;
  /** The number of expected messages; 0 while not gathering. */
  #awaited = 0;
  #came = 0;
  /** Identifies the current wait, so that stale timers are ignored. */
  #begun = 0;
  /** Batches left to send without waiting, after a wait that failed. */
  #pauses = 0;

  constructor(ports: GatheringPorts) {
    this.#ports = ports;
  }

  get isOn(): boolean {
    return this.#awaited > 0;
  }

  /** Starts waiting for this many messages. */
  begin(messages: number): void {
    if (messages < limits.GATHER_MESSAGES_MIN) return;
    if (this.#pauses > 0) {
      this.#pauses--;
      return;
    }
    this.#awaited = messages;
    this.#came = 0;
    const turn = ++this.#begun;
    this.#ports.after(limits.GATHER_MS_MAX, () => {
      if (turn !== this.#begun || !this.isOn) return;
      if (this.#came * 2 < this.#awaited) this.#pauses = limits.GATHER_PAUSE_BATCHES;
      this.#end();
    });
  }

  /** Reports the number of messages so far. */
  reached(messages: number): void {
    this.#came = messages;
    if (this.isOn && messages >= this.#awaited) this.#end();
  }

  #end(): void {
    this.#awaited = 0;
    this.#ports.ended();
  }
}
