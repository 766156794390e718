/** Fills and searches a vector set over one connection. Elements are named by their index. */
import { encodeRequest } from "../../../packages/node/src/engine/resp/multibulk.ts";
import { RawClient } from "../../../packages/node/test/server/redis/support/raw-client.ts";
import { embeddingAt, type Embeddings } from "../answers/synthetic-embeddings.ts";
import { infoField } from "../peers/peer.ts";

const KEY = "vectors";
const AT_ONCE = 100;

export type Words = readonly (string | Uint8Array)[];

export function bytesOf({ buffer, byteOffset, byteLength }: Float32Array): Uint8Array {
  return new Uint8Array(buffer, byteOffset, byteLength);
}

export function vsim(query: Float32Array): Words {
  return ["VSIM", KEY, "FP32", bytesOf(query), "COUNT", "10"];
}

/** The CPU time that the server's process has used so far. */
export async function processorMsAt(port: number): Promise<number> {
  const user = await infoField(port, "cpu", "used_cpu_user");
  const system = await infoField(port, "cpu", "used_cpu_sys");
  return (Number(user) + Number(system)) * 1000;
}

export interface Searches {
  readonly medianMs: number;
  readonly p99Ms: number;
  /** The server's CPU time per query, including all threads. */
  readonly processorMs: number;
  /** The fraction of the true nearest neighbours that were found. */
  readonly recall: number;
}

export class SearchedSet {
  readonly #client: RawClient;
  readonly #port: number;

  private constructor(client: RawClient, port: number) {
    this.#client = client;
    this.#port = port;
  }

  static async at(port: number): Promise<SearchedSet> {
    return new SearchedSet(await RawClient.connect(port), port);
  }

  /** Adds the missing elements, and returns the number added per second. */
  async load(
    embeddings: Embeddings,
    optionsOf: (index: number) => Words = () => [],
  ): Promise<number> {
    const present = Number((await this.#client.ask("VCARD", KEY)).slice(1));
    const startedMs = performance.now();
    for (let first = present; first < embeddings.count; first += AT_ONCE) {
      const end = Math.min(first + AT_ONCE, embeddings.count);
      for (let index = first; index < end; index++) {
        const vector = bytesOf(embeddingAt(embeddings, index));
        this.#send(["VADD", KEY, "FP32", vector, `e${index}`, ...optionsOf(index)]);
      }
      for (let index = first; index < end; index++) {
        const reply = await this.#client.reply();
        if (reply !== ":1\r\n") throw new Error(`VADD replied ${reply}`);
      }
    }
    return ((embeddings.count - present) * 1000) / (performance.now() - startedMs);
  }

  /** `nearest` has the indexes of the expected elements for each query. */
  async search(
    queries: Embeddings,
    nearest: readonly ReadonlySet<number>[],
    requestOf: (query: Float32Array) => Words = vsim,
  ): Promise<Searches> {
    const times: number[] = [];
    let found = 0;
    let wanted = 0;
    const before = await this.processorMs();
    for (let index = 0; index < queries.count; index++) {
      const startedMs = performance.now();
      this.#send(requestOf(embeddingAt(queries, index)));
      const reply = await this.#client.reply();
      if (reply.startsWith("-")) throw new Error(`a search failed: ${reply}`);
      times.push(performance.now() - startedMs);
      const indexes = Array.from(reply.matchAll(/^e(\d+)\r$/gm), ([, digits]) => Number(digits));
      found += indexes.filter((one) => nearest[index].has(one)).length;
      wanted += nearest[index].size;
    }
    const processorMs = ((await this.processorMs()) - before) / queries.count;
    times.sort((one, other) => one - other);
    const at = (share: number): number => times[Math.floor(share * (times.length - 1))];
    return { medianMs: at(0.5), p99Ms: at(0.99), processorMs, recall: found / wanted };
  }

  processorMs(): Promise<number> {
    return processorMsAt(this.#port);
  }

  close(): void {
    this.#client.destroy();
  }

  #send(words: Words): void {
    this.#client.write(encodeRequest(words));
  }
}
