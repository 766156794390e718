/** An FT index named `index` over the hashes `e0`, `e1` and so on. */
import { encodeRequest } from "../../../packages/node/src/engine/resp/multibulk.ts";
import { RawClient } from "../../../packages/node/test/server/redis/support/raw-client.ts";
import { infoField, waitUntil } from "../peers/peer.ts";
import { untilServersIdle } from "../peers/until-idle.ts";
import { processorMsAt, type Words } from "../vector-sets/searched-set.ts";

const WRITES_AT_ONCE = 500;
const BUILD_TIMEOUT_MS = 600_000;
const MEASURED_MS = 1000;
const MIB = 1024 * 1024;

export class SearchedIndex {
  readonly #client: RawClient;
  readonly #port: number;
  #count = 0;

  private constructor(client: RawClient, port: number) {
    this.#client = client;
    this.#port = port;
  }

  static async at(port: number): Promise<SearchedIndex> {
    return new SearchedIndex(await RawClient.connect(port), port);
  }

  async load(count: number, fieldsOf: (at: number) => Words): Promise<void> {
    this.#count = count;
    for (let first = 0; first < count; first += WRITES_AT_ONCE) {
      const length = Math.min(WRITES_AT_ONCE, count - first);
      const writes = Array.from({ length }, (_, more) =>
        encodeRequest(["HSET", `e${first + more}`, ...fieldsOf(first + more)]),
      );
      this.#client.write(Buffer.concat(writes));
      for (let at = 0; at < length; at++) {
        const reply = await this.#client.reply();
        if (!reply.startsWith(":")) throw new Error(`HSET failed: ${reply}`);
      }
    }
  }

  /** Indexes the existing hashes, and prints the time until `query` succeeds and until the node is idle. */
  async build(title: string, schema: string, query: Words): Promise<void> {
    const cpuMs = (): Promise<number> => processorMsAt(this.#port);
    await untilServersIdle(cpuMs);
    const cpuBeforeMs = await cpuMs();
    const startedMs = performance.now();
    const seconds = (): string => ((performance.now() - startedMs) / 1000).toFixed(1);
    const created = await this.#ask(
      `FT.CREATE index ON HASH PREFIX 1 e SCHEMA ${schema}`.split(" "),
    );
    if (created !== "+OK\r\n") throw new Error(`FT.CREATE failed: ${created}`);
    await waitUntil("the index", BUILD_TIMEOUT_MS, async () => (await this.#ask(query))[0] === "*");
    const searchable = seconds();
    await untilServersIdle(cpuMs);
    const cpuSeconds = ((await cpuMs()) - cpuBeforeMs) / 1000;
    const bytes = Number(await infoField(this.#port, "memory", "used_memory_search_indexes"));
    console.log(
      `\n${title}: searchable after ${searchable} s, idle after ${seconds()} s, ` +
        `${cpuSeconds.toFixed(1)} s of CPU time, ${(bytes / MIB).toFixed(0)} MiB, ${Math.round(bytes / this.#count)} bytes per document\n`,
    );
  }

  async cpuMsPerQuery(query: Words, matches: number): Promise<number> {
    // The first round lets the JIT compiler finish.
    await this.#repeat(query, matches);
    const beforeMs = await processorMsAt(this.#port);
    const count = await this.#repeat(query, matches);
    return ((await processorMsAt(this.#port)) - beforeMs) / count;
  }

  close(): void {
    this.#client.destroy();
  }

  async #repeat(query: Words, matches: number): Promise<number> {
    const endsAtMs = performance.now() + MEASURED_MS;
    let count = 0;
    do {
      const reply = await this.#ask(query);
      if (reply.split("\r\n")[1] !== `:${matches}`) {
        throw new Error(`expected ${matches} matches, but got ${reply}`);
      }
      count++;
    } while (performance.now() < endsAtMs);
    return count;
  }

  #ask(words: Words): Promise<string> {
    this.#client.write(encodeRequest(words));
    return this.#client.reply();
  }
}
