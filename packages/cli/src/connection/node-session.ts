/** One connection to a node: requests in order, each with its reply. RESP2 over TCP, TLS or a Unix socket. */
import type { Socket } from "node:net";
import { formatHostPort } from "@ferrite/node/config";
import type { ReplyReader } from "@ferrite/node/reply-reader";
import { CliError } from "../errors.ts";
import { connectionProblem } from "./connection-problem.ts";
import { openSocket, type NodeAddress } from "./node-socket.ts";
import {
  encodeCommands,
  RespError,
  respReader,
  type BulkEncoding,
  type RespValue,
  type Word,
} from "./resp-value.ts";
import type { TlsSettings } from "./tls-options.ts";

/** All users there may be are 8 MiB. */
const ANSWER_BYTES_MAX: number = 64 * 1024 * 1024;

export interface SessionOptions {
  readonly tls: TlsSettings | null;
  readonly timeoutMs: number;
  /** All answers of one `ask` together. Default 64 MiB. */
  readonly answerBytesMax?: number;
  /** Of the strings in answers. Default utf8. */
  readonly encoding?: BulkEncoding;
}

interface Exchange {
  readonly count: number;
  readonly replies: RespValue[];
  resolve(replies: readonly RespValue[]): void;
  reject(error: Error): void;
}

/** The cause of an "unreachable" where the connection was taken, and nothing came. */
export class Silence extends Error {}

/** What can be asked, whatever connection is behind it. */
export abstract class Requester {
  /** For people: its address. */
  abstract readonly where: string;
  /** How often requests were sent once more, some of which may have run before. */
  repeats = 0;

  /** The replies to all requests, errors among them. @throws CliError "unreachable" */
  abstract ask(requests: readonly (readonly Word[])[]): Promise<readonly RespValue[]>;

  /** One request. @throws CliError "unreachable", or "refused" with the node's words when the reply is an error */
  async askOne(...request: readonly Word[]): Promise<RespValue> {
    const [reply = null] = await this.ask([request]);
    if (reply instanceof RespError) throw refused(reply);
    return reply;
  }

  /** One request that is answered with text. @throws CliError like `askOne`, and "unreachable" for another kind of answer */
  async askText(...request: readonly Word[]): Promise<string> {
    const reply = await this.askOne(...request);
    if (typeof reply === "string") return reply;
    const [name] = request;
    const what = `the reply to ${typeof name === "string" ? name : "it"} is not a string`;
    throw new CliError("unreachable", `${this.where}: ${what}`);
  }
}

export class NodeSession extends Requester {
  readonly where: string;
  readonly #socket: Socket;
  readonly #timeoutMs: number;
  readonly #answerBytesMax: number;
  readonly #reader: ReplyReader;
  readonly #isTls: boolean;
  readonly #hasAuthority: boolean;
  /** Requests are sent when the other side is known: nobody else shall read them. */
  readonly #ready: Promise<void>;
  /** Replies that no request was waiting for. They count as the replies to the next requests; a node sends none. */
  readonly #unclaimed: RespValue[] = [];
  /** The bytes received, and how many of them were received before the last piece or belong to claimed replies. */
  readonly #bytes = { received: 0, beforePiece: 0, claimed: 0 };
  /** What is not answered, oldest first. */
  #exchanges: Exchange[] = [];
  #ended: Error | null = null;
  /** Then its end says nothing about TLS. */
  #hasAnswered = false;

  /**
   * Connects; what goes wrong there is thrown by the first `ask`.
   * @throws CliError badArgument for a certificate or key of ours that can not be used
   */
  constructor(address: NodeAddress, options: SessionOptions) {
    super();
    const { tls } = options;
    this.where = "path" in address ? address.path : formatHostPort(address);
    this.#timeoutMs = options.timeoutMs;
    this.#answerBytesMax = options.answerBytesMax ?? ANSWER_BYTES_MAX;
    this.#reader = respReader(options.encoding ?? "utf8", (value, end) =>
      this.#takeReply(value, end),
    );
    this.#isTls = tls !== null;
    this.#hasAuthority = tls?.context.ca !== undefined;
    const { socket, ready } = open(address, tls);
    this.#socket = socket;
    this.#ready = new Promise((resolve) => socket.once(ready, resolve));
    this.#socket.on("data", this.#take);
    this.#socket.once("error", (error: NodeJS.ErrnoException) => {
      const isCut = this.#hasAnswered && error.code === "ECONNRESET";
      this.#end(isCut ? new Error("the connection was reset", { cause: error }) : error);
    });
    this.#socket.once("close", () => {
      const hint = this.#isTls
        ? " (does the node accept the client certificate? check its log)"
        : " (if the port uses TLS, add --tls)";
      this.#end(
        new Error(`the connection was closed without a reply${this.#hasAnswered ? "" : hint}`),
      );
    });
  }

  /**
   * Sends the requests at once and resolves with their replies, errors among them. Calls may overlap: they are answered in
   * their order.
   * @throws CliError "unreachable" with the reason when not all of them come back in time
   */
  async ask(requests: readonly (readonly Word[])[]): Promise<readonly RespValue[]> {
    // Nothing is answered to nothing.
    if (requests.length === 0) return [];
    const timeoutMs = this.#timeoutMs;
    const timer = setTimeout(() => {
      const text = `no reply within ${timeoutMs} ms`;
      this.#end(this.#socket.connecting ? new Error(text) : new Silence(text));
    }, timeoutMs);
    try {
      return await this.#send(requests);
    } catch (error) {
      const problem = connectionProblem(error, this.#isTls, this.#hasAuthority);
      throw new CliError("unreachable", `${this.where}: ${problem}`, { cause: error });
    } finally {
      clearTimeout(timer);
    }
  }

  /**
   * The connection itself, for what is not a request with its reply. Nothing may be unanswered, and nothing be asked from then
   * on; `close` still ends it.
   */
  handOver(): Socket {
    this.#socket.off("data", this.#take);
    this.#socket.pause();
    return this.#socket;
  }

  close(): void {
    this.#socket.destroy();
  }

  #send(requests: readonly (readonly Word[])[]): Promise<readonly RespValue[]> {
    return new Promise((resolve, reject) => {
      if (this.#ended !== null) return reject(this.#ended);
      this.#exchanges.push({ count: requests.length, replies: [], resolve, reject });
      void this.#ready.then(() => this.#socket.write(encodeCommands(requests)));
      return undefined;
    });
  }

  readonly #take = (bytes: Buffer): void => {
    const count = this.#bytes;
    count.beforePiece = count.received;
    count.received += bytes.length;
    if (count.received - count.claimed > this.#answerBytesMax) {
      this.#end(new Error("the reply is too large"));
      return;
    }
    try {
      for (const value of this.#unclaimed.splice(0)) this.#takeReply(value, 0);
      this.#reader.feed(bytes);
    } catch (error) {
      this.#end(error as Error);
    }
  };

  #takeReply(value: RespValue, end: number): void {
    const exchange = this.#exchanges[0];
    if (exchange === undefined) {
      this.#unclaimed.push(value);
      return;
    }
    this.#bytes.claimed = this.#bytes.beforePiece + end;
    this.#hasAnswered = true;
    if (exchange.replies.push(value) < exchange.count) return;
    this.#exchanges.shift();
    exchange.resolve(exchange.replies);
  }

  #end(error: Error): void {
    this.#ended ??= error;
    for (const exchange of this.#exchanges.splice(0)) exchange.reject(this.#ended);
    this.#socket.destroy();
  }
}

/** What OpenSSL does not take of our files is told as what it is: nobody was asked yet. */
function open(address: NodeAddress, tls: TlsSettings | null): ReturnType<typeof openSocket> {
  try {
    return openSocket(address, tls);
  } catch (error) {
    throw new CliError("badArgument", connectionProblem(error), { cause: error });
  }
}

/** The node's words, without the code that only says that it is an error. */
export function refused(reply: RespError): CliError {
  return new CliError("refused", reply.text.replace(/^ERR /, ""));
}

export function unsupportedReply({ where }: Requester): CliError {
  return new CliError(
    "unreachable",
    `${where}: the reply has a format that this version does not support`,
  );
}
