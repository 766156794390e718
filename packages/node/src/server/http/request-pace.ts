/**
 * Gives Node's parser what connections send, a request at a time and only so many in a turn of the event loop. Left to itself it makes
 * requests of all that has come, two thousand of one packet, and each is begun at once: other clients would wait for seconds, and
 * heartbeats until another node is elected. What has no turn stays in its socket, which is not read on.
 */
import type { IncomingMessage, ServerResponse } from "node:http";
import type { Socket } from "node:net";
import { TurnQueue, type TurnWaiter } from "../../platform/os/turn-queue.ts";
import { HTTP_LIMITS } from "./limits.ts";

const LINE_FEED = 0x0a;
const FIRST_OF_GET = 0x47;

/** Probes do not wait behind queries. */
interface Lanes {
  readonly gets: TurnQueue;
  readonly others: TurnQueue;
}

export class RequestPace {
  readonly #lanes: Lanes = {
    gets: new TurnQueue(HTTP_LIMITS.requestsPerTurnMax),
    others: new TurnQueue(HTTP_LIMITS.requestsPerTurnMax),
  };
  readonly #connections = new WeakMap<Socket, PacedConnection>();

  /** Right after the server has begun to listen to it. */
  connected(socket: Socket): void {
    this.#connections.set(socket, new PacedConnection(socket, this.#lanes));
  }

  begun(request: IncomingMessage, response: ServerResponse): void {
    this.#connections.get(request.socket)?.begun(response);
  }
}

/**
 * The server pauses a socket too, while it parses, when answers are not taken; it must get no more until it has resumed it. So only a
 * socket that was flowing is made to wait here, and nothing is parsed while it waits.
 */
class PacedConnection implements TurnWaiter {
  readonly #socket: Socket;
  readonly #lanes: Lanes;
  readonly #parse: (bytes: Buffer) => void;
  #state: "new" | "free" | "awaitsTurn" | "hasTurn" | "awaitsAnswer" = "new";
  #unansweredCount = 0;
  /** Of the body that is arriving, about. */
  #bodyBytes = 0;

  constructor(socket: Socket, lanes: Lanes) {
    this.#socket = socket;
    this.#lanes = lanes;
    [this.#parse] = socket.listeners("data") as ((bytes: Buffer) => void)[];
    socket.off("data", this.#parse);
    // With a listener of somebody else the server no longer reads past the stream.
    socket.on("data", (bytes: Buffer) => this.#read(bytes));
  }

  /** What a body costs is spent at its end, and any piece may be the last. */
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
    // An orchestrator makes a connection for each probe, and that waits for nobody.
    const isProbe = state === "new" && isGet && pieceEnd(bytes) === bytes.length;
    if (state === "hasTurn" || isProbe) this.#state = "free";
    else if (this.#unansweredCount >= HTTP_LIMITS.pipelinedRequestsMax)
      this.#state = "awaitsAnswer";
    else this.#state = this.#lanes[isGet ? "gets" : "others"].take(this) ? "free" : "awaitsTurn";
    return this.#state === "free";
  }
}

/** A piece has the end of one head at most, which is an empty line, and only so many lines: two can be a chunk of a body. */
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
