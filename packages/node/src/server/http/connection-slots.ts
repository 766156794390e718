/**
 * Limits the connections of a port without locking out probes. Otherwise an orchestrator would restart a node for being
 * busy, and then the node that its clients move to. A connection gets a slot with its first request:
 *
 *   waiting --request--> a slot is free --> seated until it closes
 *                        no slot, GET ----> passing: served once, then closed
 *                        no slot ---------> 503, then closed
 *
 * Waiting and passing connections may each exceed the slots by `spareConnectionsMax`; beyond that, the oldest is
 * closed.
 * Unauthenticated clients must not crowd out others: once half the slots are taken, a connection closes after its
 * response unless `keepConnection` is called.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { HTTP_LIMITS } from "./limits.ts";

export interface ConnectionSlotsOptions {
  /** The current limit. Lowering it closes no connections. */
  readonly countMax: () => number;
  /**
   * True while the node is draining, stopping or partitioned. Each response then closes its connection, so that the
   * client reconnects elsewhere.
   */
  readonly isLeaving: () => boolean;
  readonly onRefusal: () => void;
}

/** Sockets on which a request has been authenticated. */
const known = new WeakSet<Socket>();
/** Responses that close their connection only because it is unauthenticated. */
const unauthenticatedResponses = new WeakSet<ServerResponse>();

/** Marks the connection as authenticated, so that it may stay open. */
export function keepConnection(response: ServerResponse): void {
  known.add(response.req.socket);
  if (unauthenticatedResponses.delete(response)) response.shouldKeepAlive = true;
}

export class ConnectionSlots {
  readonly #options: ConnectionSlotsOptions;
  /** Oldest first. Keyed by address, because a TLS request arrives on a different socket object than the accepted one. */
  readonly #waiting = new Map<string, Socket>();
  readonly #seated = new Set<Socket>();
  /** Oldest first. */
  readonly #passing = new Set<Socket>();
  readonly #ending = new WeakSet<Socket>();

  constructor(options: ConnectionSlotsOptions) {
    this.#options = options;
  }

  arrived(socket: Socket): void {
    if (socket.remoteAddress === undefined) return void socket.destroy();
    const ends = endsOf(socket);
    this.#waiting.set(ends, socket);
    socket.once("close", () => {
      if (this.#waiting.get(ends) === socket) this.#waiting.delete(ends);
    });
    const free = Math.max(this.#options.countMax() - this.#seated.size, 0);
    if (this.#waiting.size <= free + HTTP_LIMITS.spareConnectionsMax) return;
    const [[oldestEnds, oldest]] = this.#waiting;
    this.#waiting.delete(oldestEnds);
    oldest.destroy();
  }

  /**
   * Returns false if the request must not run: it was refused here, or it is pipelined behind the connection's last
   * response.
   */
  lets(request: IncomingMessage, response: ServerResponse): boolean {
    const { socket, method } = request;
    if (this.#ending.has(socket)) return false;
    if (this.#options.isLeaving()) this.#endWith(response);
    const countMax = this.#options.countMax();
    if (2 * this.#seated.size >= countMax && response.shouldKeepAlive && !known.has(socket)) {
      response.shouldKeepAlive = false;
      unauthenticatedResponses.add(response);
    }
    if (this.#seated.has(socket)) return true;
    if (this.#seated.size < countMax) {
      this.#move(socket, this.#seated);
      return true;
    }
    this.#endWith(response);
    if (method !== "GET" && method !== "HEAD") {
      this.#options.onRefusal();
      refuse(request, response, countMax);
      return false;
    }
    this.#move(socket, this.#passing);
    if (this.#passing.size > HTTP_LIMITS.spareConnectionsMax) {
      const [oldest] = this.#passing;
      this.#passing.delete(oldest);
      oldest.destroy();
    }
    return true;
  }

  #endWith(response: ServerResponse): void {
    response.setHeader("connection", "close");
    this.#ending.add(response.req.socket);
  }

  #move(socket: Socket, to: Set<Socket>): void {
    if (socket.destroyed || to.has(socket)) return;
    this.#waiting.delete(endsOf(socket));
    to.add(socket);
    socket.once("close", () => to.delete(socket));
  }
}

/** A key that is equal for a TLS socket and its underlying socket. */
export function endsOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}

/** Responds only after reading the body, because a client that is still sending would see a reset instead. */
function refuse(request: IncomingMessage, response: ServerResponse, countMax: number): void {
  const error =
    `this port has reached its limit of ${countMax} connections (http-connections-max); the ` +
    "request was not processed";
  request.resume().once("end", () => {
    response.writeHead(503, { "content-type": "application/json", "retry-after": "1" });
    response.end(JSON.stringify({ error }));
  });
}
