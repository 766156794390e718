/**
 * Sends a request to all other nodes and collects their replies. It does not wait for a node that is disconnected or
 * stalled.
 */
import type { NodeId } from "@ferrite/raft";
import type { MessageWord } from "../../cluster/replica/transport.ts";
import { ReleasingMap } from "../../engine/state-machine/releasing-map.ts";
import { PEER_REPLY_BYTES_PER_MS, PEER_REPLY_MS_MAX } from "./limits.ts";
import type { PubSubTransport } from "./transport.ts";

export interface Question {
  readonly kind: "messages" | "subscriptionsAsk";
  readonly bytes: Uint8Array;
  /** Selects the peers to ask. Defaults to all. */
  isFor?(peer: NodeId): boolean;
  /** Called at most once per peer, with its reply. */
  answered(bytes: Buffer, from: NodeId): void;
  /** Called once when no reply is outstanding, possibly synchronously. */
  over(): void;
}

interface OpenQuestion {
  readonly question: Question;
  readonly waitsFor: Set<NodeId>;
  readonly endsAtMs: number;
}

export class PeerQuestions {
  readonly #post: PubSubTransport;
  readonly #nowMs: () => number;
  readonly #open = new ReleasingMap<number, OpenQuestion>();
  /** Peers that missed a deadline and have not replied since. They get requests, but are not waited for. */
  readonly #mute = new Set<NodeId>();
  #lastId = 0;

  constructor(post: PubSubTransport, nowMs: () => number) {
    this.#post = post;
    this.#nowMs = nowMs;
  }

  ask(question: Question): void {
    const { kind, bytes } = question;
    const requestId = ++this.#lastId;
    const waitsFor = new Set<NodeId>();
    for (const peer of this.#post.peers()) {
      if (question.isFor?.(peer) === false) continue;
      const isSent = this.#post.send(peer, { kind, requestId, bytes });
      if (isSent && !this.#mute.has(peer)) waitsFor.add(peer);
    }
    this.#post.flush();
    const endsAtMs = this.#nowMs() + PEER_REPLY_MS_MAX + bytes.length / PEER_REPLY_BYTES_PER_MS;
    if (waitsFor.size === 0) question.over();
    else this.#open.set(requestId, { question, waitsFor, endsAtMs });
  }

  answered(from: NodeId, { requestId, bytes }: MessageWord): void {
    this.#mute.delete(from);
    const open = this.#open.get(requestId);
    if (open?.waitsFor.has(from) !== true) return;
    open.question.answered(Buffer.from(bytes.buffer, bytes.byteOffset, bytes.length), from);
    this.#waitNoMore(requestId, open, from);
  }

  disconnected(peer: NodeId): void {
    this.#mute.delete(peer);
    for (const [requestId, open] of this.#open) this.#waitNoMore(requestId, open, peer);
  }

  /** The request has failed, so the node is not waited for until it replies to another. */
  failed(peer: NodeId, requestId: number): void {
    this.#mute.add(peer);
    const open = this.#open.get(requestId);
    if (open !== undefined) this.#waitNoMore(requestId, open, peer);
  }

  /** Call periodically to enforce the deadlines. */
  giveUpLate(): void {
    const nowMs = this.#nowMs();
    for (const [requestId, open] of this.#open) {
      if (nowMs < open.endsAtMs) continue;
      for (const peer of open.waitsFor) {
        this.#mute.add(peer);
        this.#waitNoMore(requestId, open, peer);
      }
    }
  }

  #waitNoMore(requestId: number, { question, waitsFor }: OpenQuestion, peer: NodeId): void {
    if (!waitsFor.delete(peer) || waitsFor.size > 0) return;
    this.#open.delete(requestId);
    question.over();
  }
}
