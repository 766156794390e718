/** A minimal keep-alive HTTP client with one request in flight, so that the client adds little latency. */
import { connect, type Socket } from "node:net";
import { BenchError } from "../errors.ts";

const HEAD_END = "\r\n\r\n";
const LENGTH = /content-length: (\d+)/i;
const OK = "HTTP/1.1 200 ";

export class HttpConnection {
  readonly #socket: Socket;
  #bytes: Buffer = Buffer.alloc(0);
  #waiting: PromiseWithResolvers<string> | null = null;

  private constructor(socket: Socket) {
    this.#socket = socket;
    socket.on("data", (bytes: Buffer) => this.#take(bytes));
    socket.on("error", (error) => this.#fail(error.message));
    socket.on("close", () => this.#fail("the connection was closed"));
  }

  static open(port: number): Promise<HttpConnection> {
    return new Promise((resolve, reject) => {
      const socket = connect({ host: "127.0.0.1", port, noDelay: true });
      socket.once("error", reject);
      socket.once("connect", () => {
        socket.off("error", reject);
        resolve(new HttpConnection(socket));
      });
    });
  }

  /** Resolves to the body. Rejects with a BenchError for any status but 200. */
  ask(request: Buffer): Promise<string> {
    this.#waiting = Promise.withResolvers<string>();
    this.#socket.write(request);
    return this.#waiting.promise;
  }

  close(): void {
    this.#socket.destroy();
  }

  #take(bytes: Buffer): void {
    this.#bytes = this.#bytes.length === 0 ? bytes : Buffer.concat([this.#bytes, bytes]);
    const headEnd = this.#bytes.indexOf(HEAD_END);
    if (headEnd < 0) return;
    const head = this.#bytes.toString("latin1", 0, headEnd);
    const bodyAt = headEnd + HEAD_END.length;
    const end = bodyAt + Number(LENGTH.exec(head)?.[1]);
    if (this.#bytes.length < end) return;
    const body = this.#bytes.toString("utf8", bodyAt, end);
    this.#bytes = Buffer.alloc(0);
    if (!head.startsWith(OK)) return this.#fail(`${head.split("\r\n", 1)[0]} ${body}`);
    const waiting = this.#waiting;
    this.#waiting = null;
    waiting?.resolve(body);
  }

  #fail(message: string): void {
    this.#waiting?.reject(new BenchError(message));
    this.#waiting = null;
  }
}

export function postRequest(path: string, body: object): Buffer {
  const bytes = Buffer.from(JSON.stringify(body));
  const head = `POST ${path} HTTP/1.1\r\nhost: localhost\r\ncontent-type: application/json\r\ncontent-length: ${bytes.length}${HEAD_END}`;
  return Buffer.concat([Buffer.from(head), bytes]);
}
