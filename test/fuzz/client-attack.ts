/** Sends malformed requests to a server while checking that a well-behaved client is still served. */
import { RawClient } from "../e2e/harness/raw-client.ts";
import { RespClient } from "../e2e/harness/resp-client.ts";

/** How long a broken request may keep a well-behaved client waiting. */
const ANSWER_TIMEOUT_MS = 60_000;

/** A well-behaved client that increments a counter and verifies each reply. */
export class WellBehavedClient {
  readonly #client: RespClient;
  #count = 0;

  static async connect(port: number): Promise<WellBehavedClient> {
    return new WellBehavedClient(await RespClient.connect(port));
  }

  private constructor(client: RespClient) {
    this.#client = client;
  }

  /** Throws if a reply is wrong or late, or the connection is lost. */
  async check(): Promise<void> {
    this.#count++;
    const key = "witness:counter";
    const late = new Promise<never>((_resolve, reject) => {
      setTimeout(() => reject(new Error("the witness got no reply")), ANSWER_TIMEOUT_MS).unref();
    });
    const answers = Promise.all(
      this.#client.pipeline([
        ["INCR", key],
        ["ECHO", `round ${this.#count}`],
        ["GET", key],
      ]),
    );
    const expected = JSON.stringify([this.#count, `round ${this.#count}`, String(this.#count)]);
    const actual = JSON.stringify(await Promise.race([answers, late]));
    if (actual !== expected) throw new Error(`the witness received ${actual}, not ${expected}`);
  }

  close(): void {
    this.#client.close();
  }
}

export interface Attack {
  /** The chunks to write on each connection. */
  readonly connections: readonly (readonly Buffer[])[];
}

/** Interleaves the chunks of all connections, and then checks that the well-behaved client is still served. */
export async function attack(
  port: number,
  wellBehaved: WellBehavedClient,
  { connections }: Attack,
): Promise<{ readonly answered: number; readonly closed: number }> {
  const clients = await Promise.all(connections.map(() => RawClient.connect(port)));
  const longest = Math.max(...connections.map((pieces) => pieces.length));
  for (let turn = 0; turn < longest; turn++) {
    for (const [at, client] of clients.entries()) {
      const piece = connections[at][turn];
      if (piece !== undefined) client.push(piece);
    }
    // Yield, so that the chunks are not coalesced.
    if (turn % 50 === 0) await new Promise((resolve) => setImmediate(resolve));
  }
  await wellBehaved.check();
  const answered = clients.filter((client) => client.receivedBytes > 0).length;
  const closed = clients.filter((client) => client.isClosed).length;
  for (const client of clients) client.close();
  await wellBehaved.check();
  return { answered, closed };
}
