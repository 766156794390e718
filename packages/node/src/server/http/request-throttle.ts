/**
 * Feeds Node's HTTP parser one request at a time, and a limited number per event loop tick. Otherwise it would start
 * all requests of a packet, up to two thousand, at once, and delay clients and heartbeats long enough to cause an
 * election. Input that must wait stays in its paused socket.
 */
import { Server as HttpsServer } from "node:https";
import type { Server, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { TurnQueue, type TurnWaiter } from "../../platform/os/turn-queue.ts";
import { HTTP_LIMITS } from "./limits.ts";

const LINE_FEED = 0x0a;
const FIRST_OF_GET = 0x47;

/** Separate queues, so that probes do not wait behind queries. */
interface Lanes {
  readonly gets: TurnQueue;
  readonly others: TurnQueue;
}

/** Call after the server has attached its own listeners for connections, and before any others for requests. */
export function throttleRequests(server: Server): void {
  const { requestsPerTickMax } = HTTP_LIMITS;
  const lanes = {
    gets: new TurnQueue(requestsPerTickMax),
    others: new TurnQueue(requestsPerTickMax),
  };
  const connections = new WeakMap<Socket, ThrottledConnection>();
  server.on(server instanceof HttpsServer ? "secureConnection" : "connection", (socket: Socket) =>
    connections.set(socket, new ThrottledConnection(socket, lanes)),
  );
  server.on("request", ({ socket }, response) => connections.get(socket)?.begun(response));
}

/**
 * The server also pauses a socket while parsing, if responses back up, and must get no input until it resumes it. So
 * this class holds back only sockets that were flowing, and parses nothing while a socket is paused.
 */
class ThrottledConnection implements TurnWaiter {
  readonly #socket: Socket;
  readonly #lanes: Lanes;
  readonly #parse: (bytes: Buffer) => void;
  #state: "new" | "free" | "awaitsTurn" | "hasTurn" | "awaitsAnswer" = "new";
  #unansweredCount = 0;
  /** The approximate size so far of the request that is arriving. */
  #bodyBytes = 0;

  constructor(socket: Socket, lanes: Lanes) {
    this.#socket = socket;
    this.#lanes = lanes;
    [this.#parse] = socket.listeners("data") as ((bytes: Buffer) => void)[];
    socket.off("data", this.#parse);
    // With a `data` listener of ours, Node's HTTP server reads through the stream instead of directly from the socket's
    // handle.
    socket.on("data", (bytes: Buffer) => this.#read(bytes));
  }

  /** The cost of a body is paid at its end, and any piece may be the last. */
  get weight(): number {
    return 1 + Math.floor(this.#bodyBytes / HTTP_LIMITS.bytesPerRequestCounted);
  }

  begun(response: ServerResponse): void {
    this.#bodyBytes = 0;
    this.#unansweredCount++;
    response.on("close", this.#answered);
  }

  giveTurn(): void {
    this.#state = "hasTurn";
    this.#socket.resume();
  }

  readonly #answered = (): void => {
    this.#unansweredCount--;
    if (this.#state !== "awaitsAnswer") return;
    this.#state = "free";
    this.#socket.resume();
  };

  #read(bytes: Buffer): void {
    const socket = this.#socket;
    for (let rest = bytes; !socket.destroyed;) {
      if (socket.isPaused() || !this.#mayGoOn(rest)) return socket.pause().unshift(rest);
      const end = pieceEnd(rest);
      this.#bodyBytes += end;
      if (end === rest.length) return this.#parse(rest);
      this.#parse(rest.subarray(0, end));
      rest = rest.subarray(end);
    }
  }

  #mayGoOn(bytes: Buffer): boolean {
    const state = this.#state;
    if (state === "awaitsTurn" || state === "awaitsAnswer") return false;
    const isGet = bytes[0] === FIRST_OF_GET;
    // An orchestrator opens a new connection for each probe, which skips the queue.
    const isProbe = state === "new" && isGet && pieceEnd(bytes) === bytes.length;
    if (state === "hasTurn" || isProbe) this.#state = "free";
    else if (this.#unansweredCount >= HTTP_LIMITS.pipelinedRequestsMax)
      this.#state = "awaitsAnswer";
    else this.#state = this.#lanes[isGet ? "gets" : "others"].take(this) ? "free" : "awaitsTurn";
    return this.#state === "free";
  }
}

/**
 * The end of the next piece of input for the parser. A piece contains at most one end of headers (an empty line) and a
 * limited number of lines, since two lines can form a body chunk.
 */
function pieceEnd(bytes: Buffer): number {
  let hasHeadEnd = false;
  let lineStart = 0;
  for (let count = 0; count < HTTP_LIMITS.pieceLinesMax; count++) {
    const lineEnd = bytes.indexOf(LINE_FEED, lineStart);
    if (lineEnd < 0) return bytes.length;
    const isEmpty = lineEnd - lineStart <= 1;
    if (isEmpty && hasHeadEnd) break;
    hasHeadEnd ||= isEmpty;
    lineStart = lineEnd + 1;
  }
  return lineStart;
}
