/** A link that a node of another shard has dialed: authenticates that node, hands its requests over and sends the replies. */
import type { TLSSocket } from "node:tls";
import type { CallOutcome } from "../shards-view.ts";
import type { LinkedNode, RequestHandler } from "../shard-links.ts";
import type { LinkCertificates } from "../../transport/handshake/peer-gate.ts";
import { encodeMessage, Message, ShardSocket, unexpectedMessage } from "./shard-socket.ts";
import type { LinkContext } from "../../transport/peers/link-owner.ts";

/** While bytes arrive, an alive message is sent at this interval, even in the middle of a long frame. */
const ALIVE_INTERVAL_MS = 250;
const NODE_NAME = /^[^\p{Cc}\p{Cf}\s]{1,253}$/u;

export interface IncomingEvents {
  readonly onRequest: RequestHandler;
  /** Returns false if it has refused the link. */
  onAuthenticated(name: string): boolean;
  onClosed(): void;
}

export class IncomingLink {
  readonly socket: ShardSocket;
  readonly #context: LinkContext;
  readonly #events: IncomingEvents;
  #joinProof: string | null = null;
  /** The dialer's verified identity, cached until the join token changes. */
  #judged: { readonly joinToken: string; readonly node: LinkedNode } | null = null;
  #aliveAtMs = 0;
  #silentMs = 0;

  constructor(
    socket: TLSSocket,
    certificates: LinkCertificates,
    context: LinkContext,
    events: IncomingEvents,
  ) {
    this.#context = context;
    this.#events = events;
    this.socket = new ShardSocket(socket, { side: "accepted", certificates }, context, {
      onMessage: (message) => {
        if (this.socket.isAuthenticated) this.#received(message);
        else this.#greet(message);
      },
      onBytes: () => this.#showAlive(),
      onClosed: () => events.onClosed(),
    });
  }

  /** A dialer that is running sends something at every one of its checks. */
  check(intervalMs: number): void {
    this.#silentMs += intervalMs;
    if (this.#silentMs > this.#context.services.limits.shardIdleMs) {
      this.socket.close("the link is idle");
    }
  }

  #showAlive(): void {
    this.#silentMs = 0;
    const nowMs = this.#context.services.clock.nowMs();
    if (!this.socket.isAuthenticated || Math.abs(nowMs - this.#aliveAtMs) < ALIVE_INTERVAL_MS) {
      return;
    }
    this.#aliveAtMs = nowMs;
    this.socket.write(encodeMessage([Message.Alive, this.socket.isOutdated]));
  }

  #greet([type, name, tokenProof, joinProof]: readonly unknown[]): void {
    const isHello = type === Message.Hello && typeof tokenProof === "string";
    if (!isHello || typeof name !== "string" || !NODE_NAME.test(name)) throw unexpectedMessage();
    this.#joinProof = typeof joinProof === "string" ? joinProof : null;
    if (this.socket.authenticate(name, tokenProof) && this.#events.onAuthenticated(name)) {
      this.socket.sayHello("");
    }
  }

  #received([type, id, kind, shardId, clusterId, to, body]: readonly unknown[]): void {
    if (type === Message.Alive) return;
    if (
      type !== Message.Request ||
      typeof id !== "number" ||
      typeof kind !== "string" ||
      typeof shardId !== "number" ||
      !Number.isSafeInteger(shardId) ||
      typeof clusterId !== "string" ||
      (to !== null && typeof to !== "string")
    ) {
      throw unexpectedMessage();
    }
    const request = { kind, shardId, clusterId, to, body };
    this.#events.onRequest(request, this.#dialer(), (outcome) => this.#reply(id, outcome));
  }

  #dialer(): LinkedNode {
    const joinToken = this.#context.joinToken();
    if (this.#judged?.joinToken !== joinToken) {
      const hasJoinToken = this.socket.isProof(this.#joinProof, joinToken);
      this.#judged = { joinToken, node: { name: this.socket.name!, hasJoinToken } };
    }
    return this.#judged.node;
  }

  #reply(id: number, outcome: CallOutcome): void {
    const { frameBytesMax, queueBytesMax } = this.#context.services.limits;
    const failure = (text: string, isSent = true): Buffer =>
      encodeMessage([Message.Failure, id, text, isSent]);
    if (this.socket.queuedBytes >= queueBytesMax) {
      this.socket.write(failure("CLUSTERDOWN too many replies are queued between two shards"));
      this.socket.pauseUntilDrained();
      return;
    }
    const message = outcome.ok
      ? encodeMessage([Message.Result, id, outcome.body])
      : failure(outcome.errorText, outcome.isSent);
    this.socket.write(
      message.length > frameBytesMax
        ? failure(`ERR a shard's reply of ${message.length} bytes exceeds peer-frame-bytes-max`)
        : message,
    );
  }
}
