/**
 * Runs steps of several clients with blocking commands. A step ends when every client that it unblocks has its reply,
 * so redis-server and a cluster give the same result regardless of timing.
 */
import { encodeWords } from "./requests.ts";
import type { SocketTarget } from "./socket-target.ts";
import type { Session } from "./target.ts";

export interface Step {
  readonly client: number;
  readonly words: readonly string[];
  /** The request may block, so the next step does not wait for its reply. */
  readonly waits?: true;
}

/** The replies of one step, sorted by client number. */
export type Answers = ReadonlyMap<number, string>;

const POLL_MS = 2;
const TIMEOUT_MS = 100_000;
/** A write on a separate connection, to a key that no client blocks on. */
const BARRIER: readonly string[] = ["SET", "barrier", "x"];

export class Conversation {
  readonly #clients: Session[];
  /** One extra connection per server. */
  readonly #observers: Session[];
  readonly #serverOf: (client: number) => number;
  readonly #waiting: Set<number> = new Set();
  readonly #answered: Map<number, string> = new Map();

  private constructor(
    clients: Session[],
    observers: Session[],
    serverOf: (client: number) => number,
  ) {
    this.#clients = clients;
    this.#observers = observers;
    this.#serverOf = serverOf;
  }

  /** Clients are assigned to the servers round-robin. */
  static async open(servers: readonly SocketTarget[], clients: number): Promise<Conversation> {
    const serverOf = (client: number): number => client % servers.length;
    const sessions = Array.from({ length: clients }, (_, client) =>
      servers[serverOf(client)].open(client % 2 === 0 ? 2 : 3),
    );
    const observers = await Promise.all(servers.map((server) => server.open(2)));
    const conversation = new Conversation(await Promise.all(sessions), observers, serverOf);
    await observers[0].exchange([encodeWords(["FLUSHALL"])]);
    return conversation;
  }

  /**
   * Runs a step and returns its replies. `awaited` lists the clients that must get a reply, if that is known from running the step
   * on the other server.
   */
  async play(step: Step, awaited: readonly number[] | null): Promise<Answers> {
    const { client, words } = step;
    // Make sure that this client's node has applied all earlier writes.
    await this.#observe(client, BARRIER);
    const answer = this.#clients[client].exchange([encodeWords(words)]).then(([reply]) => {
      this.#waiting.delete(client);
      this.#answered.set(client, reply.toString("latin1"));
    });
    if (step.waits === undefined) await answer;
    else {
      // A failed connection never gets a reply, so the test times out.
      answer.catch(() => undefined);
      this.#waiting.add(client);
      await this.#until("the client to block", async () => {
        return !this.#waiting.has(client) || (await this.#blocked()) >= this.#waiting.size;
      });
      await this.#observe(client, BARRIER);
    }
    await this.#until(`replies to ${words.join(" ")}`, async () => {
      if (awaited !== null) return awaited.every((other) => this.#answered.has(other));
      return (await this.#blocked()) === this.#waiting.size;
    });
    const answers = new Map([...this.#answered].toSorted(([one], [other]) => one - other));
    this.#answered.clear();
    return answers;
  }

  async close(): Promise<void> {
    for (const session of [...this.#clients, ...this.#observers]) await session.close();
  }

  async #observe(client: number, words: readonly string[]): Promise<string> {
    const [reply] = await this.#observers[this.#serverOf(client)].exchange([encodeWords(words)]);
    return reply.toString("latin1");
  }

  async #blocked(): Promise<number> {
    let blocked = 0;
    for (const observer of this.#observers) {
      const [reply] = await observer.exchange([encodeWords(["INFO", "clients"])]);
      blocked += Number(/blocked_clients:(\d+)/.exec(reply.toString("latin1"))![1]);
    }
    return blocked;
  }

  async #until(what: string, condition: () => Promise<boolean>): Promise<void> {
    const deadlineMs = Date.now() + TIMEOUT_MS;
    while (!(await condition())) {
      if (Date.now() > deadlineMs) throw new Error(`timed out waiting for: ${what}`);
      await new Promise((resolve) => setTimeout(resolve, POLL_MS));
    }
  }
}
