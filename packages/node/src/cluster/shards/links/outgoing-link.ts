/** The link that this node dials to a node of another shard, with the requests that wait for their replies. */
import type { TLSSocket } from "node:tls";
import type { CallOutcome } from "../shards-view.ts";
import { UNREACHABLE, type ShardRequest } from "../shard-links.ts";
import { DialAttempt } from "../../transport/dialing/dial-attempt.ts";
import type { LinkCertificates } from "../../transport/handshake/peer-gate.ts";
import { SHARD_PROTOCOL } from "../../transport/handshake/tls-settings.ts";
import { encodeMessage, Message, ShardSocket, unexpectedMessage } from "./shard-socket.ts";
import type { LinkContext } from "../../transport/peers/link-owner.ts";

interface Pending {
  /** The encoded request until it is written. */
  unsent: Buffer | null;
  readonly cancelTimer: () => void;
  readonly done: (outcome: CallOutcome) => void;
}

export function linkFailure(name: string, reason: string, isSent: boolean): CallOutcome {
  const errorText = `${UNREACHABLE} ${name} of another shard: ${reason}`;
  // The text becomes an error reply and a log field, and a part of it comes from the other node.
  return { ok: false, errorText: errorText.replaceAll(/[\p{Cc}\p{Cf}]/gu, " "), isSent };
}

export class OutgoingLink {
  readonly address: string;
  socket: ShardSocket | null = null;
  /** Why the link is closed; null while it is in use. */
  closedFor: string | null = null;
  /** When the link failed before it was established; null if it did not. */
  dialFailedAtMs: number | null = null;
  readonly #name: string;
  readonly #context: LinkContext;
  readonly #joinToken: string;
  readonly #pending = new Map<number, Pending>();
  #attempt: DialAttempt | null = null;
  #nextId = 0;
  #unsentBytes = 0;
  #silentMs = 0;
  #idleMs = 0;
  /** A certificate or the join token has changed, so the link is closed as soon as no request waits. */
  #isOutdated = false;

  constructor(name: string, address: string, context: LinkContext) {
    this.#name = name;
    this.address = address;
    this.#context = context;
    this.#joinToken = context.joinToken();
    // An attempt can fail at once, and `send` must return before it reports that.
    process.nextTick(() => this.#dial());
  }

  /** Returns the reason if the request is not accepted; `done` is not called then. */
  send(request: ShardRequest, timeoutMs: number, done: Pending["done"]): string | null {
    if (this.closedFor !== null) return this.closedFor;
    const { clock, limits } = this.#context.services;
    const id = this.#nextId++;
    const { kind, shardId, clusterId, to, body } = request;
    const message = encodeMessage([Message.Request, id, kind, shardId, clusterId, to, body]);
    if (message.length > limits.frameBytesMax) {
      return `a request of ${message.length} bytes exceeds peer-frame-bytes-max`;
    }
    const queuedBytes = this.#unsentBytes + (this.socket?.queuedBytes ?? 0);
    if (queuedBytes >= limits.queueBytesMax) return "too many bytes are queued for it";
    const cancelTimer = clock.after(timeoutMs, () => {
      this.#fail(id, `no reply within ${timeoutMs} ms`);
    });
    const isOpen = this.socket?.isAuthenticated === true;
    this.#pending.set(id, { unsent: isOpen ? null : message, cancelTimer, done });
    this.#idleMs = 0;
    if (isOpen) this.socket?.write(message);
    else this.#unsentBytes += message.length;
    return null;
  }

  /**
   * Time is counted in calls of this method, so a stall of this node's own event loop does not count as silence of the
   * other node.
   */
  check(intervalMs: number): void {
    const { socket } = this;
    if (socket?.isAuthenticated !== true) return;
    const { shardSilenceMs, shardIdleMs } = this.#context.services.limits;
    this.#isOutdated ||= socket.isOutdated || this.#joinToken !== this.#context.joinToken();
    if (this.#pending.size === 0) this.#idleMs += intervalMs;
    if (this.#silentMs >= shardSilenceMs) {
      this.close(`it has been silent for ${shardSilenceMs} ms`);
    } else if (this.#pending.size === 0 && (this.#isOutdated || this.#idleMs >= shardIdleMs)) {
      this.close("the link is idle");
    } else {
      this.#silentMs += intervalMs;
      socket.write(encodeMessage([Message.Alive, false]));
    }
  }

  close(reason: string): void {
    if (this.closedFor !== null) return;
    this.closedFor = reason;
    if (this.socket?.isAuthenticated !== true) {
      this.dialFailedAtMs = this.#context.services.clock.nowMs();
    }
    this.#attempt?.cancel();
    this.socket?.close(reason);
    for (const id of this.#pending.keys()) this.#fail(id, reason);
  }

  #dial(): void {
    if (this.closedFor !== null) return;
    const { gate, services, refusals } = this.#context;
    const { connectTimeoutMs } = services.limits;
    const name = this.#name;
    const target = { name, address: this.address, connectTimeoutMs, protocol: SHARD_PROTOCOL };
    this.#attempt = new DialAttempt(target, gate, services, {
      connected: (socket, certificates) => this.#connected(socket, certificates),
      failed: ({ error, address: remote, refusal, certificate }) => {
        if (refusal !== null) {
          refusals.notify(refusal, { side: "dialed", remote, peer: name, certificate });
        }
        this.close(error.message === "" ? "the connection failed" : error.message);
      },
    });
    this.#attempt.start();
  }

  #connected(socket: TLSSocket, certificates: LinkCertificates): void {
    this.#attempt = null;
    this.socket = new ShardSocket(socket, { side: "dialed", certificates }, this.#context, {
      onMessage: (message) => this.#received(message),
      onBytes: () => (this.#silentMs = 0),
      onClosed: (reason) => this.close(reason),
    });
    this.socket.name = this.#name;
    if (socket.alpnProtocol === SHARD_PROTOCOL) this.socket.sayHello(this.#joinToken);
    else this.close("its release does not support shards");
  }

  #received([type, first, second, third]: readonly unknown[]): void {
    const socket = this.socket!;
    if (!socket.isAuthenticated) {
      if (type === Message.Refusal && typeof first === "string") {
        this.close(`it refused the link. ${first}`);
      } else if (type !== Message.Hello || typeof second !== "string") {
        throw unexpectedMessage();
      } else if (socket.authenticate(this.#name, second)) {
        this.#sendQueued(socket);
      }
    } else if (type === Message.Alive) {
      this.#isOutdated ||= first === true;
    } else if (type === Message.Result && typeof first === "number") {
      this.#settle(first, { ok: true, body: second });
    } else if (
      type === Message.Failure &&
      typeof first === "number" &&
      typeof second === "string"
    ) {
      this.#settle(first, { ok: false, errorText: second, isSent: third !== false });
    } else {
      throw unexpectedMessage();
    }
  }

  #sendQueued(socket: ShardSocket): void {
    for (const pending of this.#pending.values()) {
      socket.write(pending.unsent!);
      pending.unsent = null;
    }
    this.#unsentBytes = 0;
  }

  #fail(id: number, reason: string): void {
    const isSent = this.#pending.get(id)?.unsent === null;
    this.#settle(id, linkFailure(this.#name, reason, isSent));
  }

  /** A reply that arrives after its timeout finds no request. */
  #settle(id: number, outcome: CallOutcome): void {
    const pending = this.#pending.get(id);
    if (pending === undefined) return;
    this.#pending.delete(id);
    this.#unsentBytes -= pending.unsent?.length ?? 0;
    pending.cancelTimer();
    if (this.#isOutdated && this.#pending.size === 0) this.close("the link is being renewed");
    pending.done(outcome);
  }
}
