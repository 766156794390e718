/**
 * How many connections a port keeps. Applications that take all places must not keep a probe out: an orchestrator would restart a
 * node for being in demand, and then the one that its clients go to. So a connection gets its place with its first request:
 *
 *   waiting --request--> there is a place ----> seated, until it ends
 *                        there is none, GET --> passing: answered, and closed
 *                        there is none -------> 503, and closed
 *
 * Of those that wait or pass there are `spareConnectionsMax` each beyond the places, and the oldest ends for one more.
 * Strangers must not take the places of who has a token: when half are taken, a connection ends with its answer unless `keepConnection` is called.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { HTTP_LIMITS } from "./limits.ts";

export interface PlacesOptions {
  /** As it is now. Who has a place keeps it when this is lowered. */
  readonly countMax: () => number;
  /** The node is drained, being stopped or cut off: each answer ends its connection, and the next is made to another node. */
  readonly isLeaving: () => boolean;
  readonly onRefusal: () => void;
}

/** Of those that the gate has let in. */
const known = new WeakSet<Socket>();
/** Answers that end their connection only because it is a stranger's. */
const toStrangers = new WeakSet<ServerResponse>();

/** Who has asked may ask here. */
export function keepConnection(response: ServerResponse): void {
  known.add(response.req.socket);
  if (toStrangers.delete(response)) response.shouldKeepAlive = true;
}

export class ConnectionPlaces {
  readonly #options: PlacesOptions;
  /** By their ends, as a request over TLS comes on another socket than the one that has arrived. The oldest first. */
  readonly #waiting = new Map<string, Socket>();
  readonly #seated = new Set<Socket>();
  /** The oldest first. */
  readonly #passing = new Set<Socket>();
  readonly #ending = new WeakSet<Socket>();

  constructor(options: PlacesOptions) {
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

  /** False: it has been answered here, or comes behind the last answer of its connection and must not be done. */
  lets(request: IncomingMessage, response: ServerResponse): boolean {
    const { socket, method } = request;
    if (this.#ending.has(socket)) return false;
    if (this.#options.isLeaving()) this.#endWith(response);
    const countMax = this.#options.countMax();
    if (2 * this.#seated.size >= countMax && response.shouldKeepAlive && !known.has(socket)) {
      response.shouldKeepAlive = false;
      toStrangers.add(response);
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

/** The same for a TLS socket and the one below it. */
export function endsOf({ remoteAddress, remotePort, localAddress }: Socket): string {
  return `${remoteAddress} ${remotePort} ${localAddress}`;
}

/** When all of the body is read: a client that is still sending would get a reset in place of the answer. */
function refuse(request: IncomingMessage, response: ServerResponse, countMax: number): void {
  const error =
    `this port has reached its limit of ${countMax} connections (http-connections-max); the ` +
    "request was not processed";
  request.resume().once("end", () => {
    response.writeHead(503, { "content-type": "application/json", "retry-after": "1" });
    response.end(JSON.stringify({ error }));
  });
}
