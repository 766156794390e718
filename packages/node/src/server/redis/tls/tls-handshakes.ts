/**
 * Tracks TLS handshakes in progress. Unauthenticated peers start them and each costs a signature, so their number and duration are limited.
 *
 *   begin --> in progress --> onSecure
 *                 '--> failed, overdue, left --> onFailed
 *
 * A `node:tls` server that does not listen performs the handshakes. It receives accepted sockets through its documented "connection" event
 * and works directly on their handles, without a layer of JavaScript streams.
 */
import type { Socket } from "node:net";
import { createServer, type Server, type TLSSocket, type TlsOptions } from "node:tls";
import { HandshakeThrottle } from "../../../security/authentication/handshake-throttle.ts";
import {
  PreAuthRegistry,
  type PreAuthLimits,
} from "../../../security/authentication/pre-auth-registry.ts";
import {
  placeOf,
  tcpEndpoints,
  type ClientEndpoints,
} from "../../../security/authentication/client-endpoints.ts";
import { handshakeFailure, type HandshakeFailure } from "../../monitoring/tls-statistics.ts";

export interface HandshakeParts {
  /** Read on every use. `timeoutMs` is tls-handshake-timeout-ms. */
  readonly limits: () => PreAuthLimits;
  readonly nowMs: () => number;
  /** Called when the handshake is complete, before any application data has been read. */
  readonly onSecure: (socket: TLSSocket, ends: ClientEndpoints) => void;
  /** The connection is closed, or will be. */
  readonly onFailed: (failure: HandshakeFailure, ends: ClientEndpoints) => void;
}

/** The longest timeout that Node.js accepts. Its default of two minutes would preempt a longer limit, which `closeOverdue` enforces. */
const TIMER_MS_MAX = 2 ** 31 - 1;

interface Handshake {
  readonly id: number;
  readonly socket: Socket;
  readonly ends: ClientEndpoints;
}

export class TlsHandshakes {
  readonly #parts: HandshakeParts;
  readonly #registry: PreAuthRegistry;
  readonly #throttle = new HandshakeThrottle();
  /** Keyed by the remote and local addresses, which identify a connection. */
  readonly #inProgress = new Map<string, Handshake>();
  readonly #ids = new Map<number, Handshake>();
  #server: Server | null = null;
  /** The handshake whose TCP connection is closing now. The TLS server reports the cause immediately afterwards. */
  #closing: Handshake | null = null;
  #nextId = 1;

  constructor(parts: HandshakeParts) {
    this.#parts = parts;
    this.#registry = new PreAuthRegistry(parts.limits);
  }

  get count(): number {
    return this.#inProgress.size;
  }

  /** Sets the options for new handshakes; those in progress keep theirs. @throws Error if OpenSSL rejects the options */
  use(options: TlsOptions): void {
    const server = createServer({ ...options, handshakeTimeout: TIMER_MS_MAX });
    server.on("secureConnection", (socket) => this.#succeeded(socket));
    server.on("tlsClientError", (error, socket) => this.#broke(error, socket));
    this.#server = server;
  }

  /** Takes over a connection that was accepted, which may be paused. While it waits for `turn` it counts as in progress. */
  begin(socket: Socket, ends: ClientEndpoints, turn: Promise<void> | null = null): void {
    if (this.#server === null || this.#registry.refusal(placeOf(ends)) !== null) {
      socket.destroy();
      const text = "too many handshakes are in progress";
      return this.#parts.onFailed({ reason: "tooMany", text }, ends);
    }
    const handshake = { id: this.#nextId++, socket, ends };
    this.#inProgress.set(keyOf(ends), handshake);
    this.#ids.set(handshake.id, handshake);
    this.#registry.add(handshake.id, placeOf(ends), this.#parts.nowMs());
    // The outcome is reported by the TLS socket and by "close".
    socket.on("close", () => {
      this.#closing = handshake;
      process.nextTick(() => {
        if (this.#closing === handshake) this.#closing = null;
        this.#fail(handshake, { reason: "client", text: "the client disconnected" });
      });
    });
    // A half-closed connection cannot complete a handshake.
    socket.allowHalfOpen = false;
    const admit = (): void =>
      this.#throttle.admit(socket, () => this.#server?.emit("connection", socket));
    if (turn === null) return admit();
    socket.on("error", () => socket.destroy());
    void turn.then(admit);
  }

  /** Ends handshakes that take too long. To be called a few times a second. */
  closeOverdue(): void {
    for (const id of this.#registry.overdue(this.#parts.nowMs())) {
      const handshake = this.#ids.get(id);
      if (handshake === undefined) continue;
      const { timeoutMs } = this.#parts.limits();
      const text = `not finished within ${timeoutMs} ms (tls-handshake-timeout-ms)`;
      this.#fail(handshake, { reason: "timeout", text });
      handshake.socket.destroy();
    }
  }

  /** Aborts all handshakes. */
  stop(): void {
    this.#server = null;
    for (const handshake of this.#ids.values()) {
      this.#remove(handshake);
      handshake.socket.destroy();
    }
  }

  #succeeded(socket: TLSSocket): void {
    const handshake = this.#of(socket);
    if (handshake === null) return void socket.destroy();
    this.#remove(handshake);
    socket.allowHalfOpen = true;
    this.#parts.onSecure(socket, handshake.ends);
  }

  #broke(error: Error, socket: TLSSocket): void {
    // After a failed verification, Node closes the connection first, and a closed socket has no addresses.
    // It reports an error inside OpenSSL when the connection is destroyed but not yet closed.
    const handshake =
      this.#of(socket) ?? this.#closing ?? this.#ids.values().find((each) => each.socket.destroyed);
    if (handshake === undefined) return;
    this.#fail(handshake, handshakeFailure(error, socket.authorizationError));
    handshake.socket.destroy();
  }

  #of(socket: TLSSocket): Handshake | null {
    const ends = tcpEndpoints(socket);
    return ends === null ? null : (this.#inProgress.get(keyOf(ends)) ?? null);
  }

  #fail(handshake: Handshake, failure: HandshakeFailure): void {
    if (this.#remove(handshake)) this.#parts.onFailed(failure, handshake.ends);
  }

  /** Returns whether the handshake was still in progress. */
  #remove(handshake: Handshake): boolean {
    if (!this.#ids.delete(handshake.id)) return false;
    const key = keyOf(handshake.ends);
    if (this.#inProgress.get(key) === handshake) this.#inProgress.delete(key);
    this.#registry.remove(handshake.id);
    return true;
  }
}

function keyOf({ address, localAddress }: ClientEndpoints): string {
  return `${address} ${localAddress}`;
}
