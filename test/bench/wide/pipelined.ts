/** One connection that sends prepared pipelines and only counts the replies. */
import { once } from "node:events";
import { connect, type Socket } from "node:net";
import { BenchError } from "../errors.ts";
import { ReplyCounter } from "../load/reply-counter.ts";

export type Words = readonly (string | number)[];

export interface Pipeline {
  readonly bytes: Buffer;
  readonly count: number;
}

const READ_BYTES = 256 * 1024;
const REPLY_TIMEOUT_MS = 120_000;
const FILL_COMMANDS = 200;

/** Words are byte strings. */
export function pipelineOf(commands: readonly Words[]): Pipeline {
  const bulk = (word: string | number): string => `$${String(word).length}\r\n${word}\r\n`;
  const text = commands.map((words) => `*${words.length}\r\n${words.map(bulk).join("")}`).join("");
  return { bytes: Buffer.from(text, "latin1"), count: commands.length };
}

/** Splits the commands that create a data set into pipelines. */
export function* fillPipelines(commands: Iterable<Words>): Generator<Pipeline> {
  const part: Words[] = [];
  for (const words of commands)
    if (part.push(words) === FILL_COMMANDS) yield pipelineOf(part.splice(0));
  if (part.length > 0) yield pipelineOf(part);
}

export class Connection implements Disposable {
  readonly #socket: Socket;
  readonly #counter = new ReplyCounter();
  #repliesLeft = 0;
  #pending: PromiseWithResolvers<void> | null = null;

  static async open(port: number): Promise<Connection> {
    const connection = new Connection(port);
    await once(connection.#socket, "connect");
    return connection;
  }

  private constructor(port: number) {
    const buffer = Buffer.allocUnsafe(READ_BYTES);
    const callback = (length: number): boolean => {
      this.#repliesLeft -= this.#counter.push(buffer, length);
      if (this.#repliesLeft === 0) this.#pending?.resolve();
      return true;
    };
    const fail = (why: string): void => this.#pending?.reject(new BenchError(`${port}: ${why}`));
    this.#socket = connect({ host: "127.0.0.1", port, noDelay: true, onread: { buffer, callback } })
      .setTimeout(REPLY_TIMEOUT_MS, () => fail("no reply"))
      .on("error", (error) => fail(error.message))
      .on("close", () => fail("the connection was closed"));
  }

  /** Rejects on an error reply, because a refused command would count as fast. */
  async send({ bytes, count }: Pipeline): Promise<void> {
    this.#repliesLeft = count;
    this.#pending = Promise.withResolvers();
    this.#socket.write(bytes);
    await this.#pending.promise;
    if (this.#counter.errorReplies > 0) throw new BenchError(this.#counter.firstError);
  }

  async sendAll(commands: Iterable<Words>): Promise<void> {
    for (const pipeline of fillPipelines(commands)) await this.send(pipeline);
  }

  [Symbol.dispose](): void {
    this.#socket.destroy();
  }
}

/** Repeats `step` for about this long, and returns the steps per second. */
export async function rateOf(durationMs: number, step: () => Promise<unknown>): Promise<number> {
  const startMs = performance.now();
  let count = 0;
  do {
    await step();
    count++;
  } while (performance.now() - startMs < durationMs);
  return (count * 1000) / (performance.now() - startMs);
}
