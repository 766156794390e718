/** The clients' knowledge of the cache entries that they inserted, and lookups of those entries on a node. */
import { cacheEntryKey, readCacheEntryKey } from "@ferrite/node/simulation";
import type { KeptAnswer } from "../../../checkers/answers.ts";
import type { SimNode } from "../sim-node.ts";

interface Known {
  readonly answer: KeptAnswer;
  readonly key: string;
}

export class KnownCacheEntries {
  readonly #byText = new Map<string, KeptAnswer>();
  readonly #byId = new Map<string, Known>();

  get count(): number {
    return this.#byText.size;
  }

  /** Records an entry before it is inserted. */
  add(answer: KeptAnswer): void {
    this.#byText.set(answer.text, answer);
  }

  /** Records the id that an insert or a search returned for the entry. */
  name(text: string, id: string): void {
    const answer = this.#byText.get(text);
    if (answer === undefined || this.#byId.has(id)) return;
    const [model, scope, conversation] = JSON.parse(answer.place) as string[];
    this.#byId.set(id, { answer, key: cacheEntryKey({ model, scope, conversation }, id) });
  }

  get ids(): readonly string[] {
    return [...this.#byId.keys()];
  }

  textOf(id: string): string | undefined {
    return this.#byId.get(id)?.answer.text;
  }

  /** The dimensions of the vectors that this node holds in a namespace. */
  dimensionsAt(node: SimNode, place: string): ReadonlySet<number> {
    const ofPlace = [...this.#byId.values()].filter(({ answer }) => answer.place === place);
    const held = ofPlace.filter(({ key }) => has(node, key));
    return new Set(held.map(({ answer }) => answer.embedding.length));
  }

  /** The entries with a TTL that this node still holds. */
  heldBy(node: SimNode): ReadonlySet<string> {
    const known = [...this.#byId.values()].filter(({ answer }) => answer.lifeMs !== null);
    return new Set(known.filter(({ key }) => has(node, key)).map(({ answer }) => answer.text));
  }
}

/** Keys of all cache entries on this node at `nowMs`. With 0, it includes expired entries that are not removed yet. */
export function answerKeysOn(
  node: SimNode,
  nowMs: number = node.replica!.logicalNowMs(),
): string[] {
  const { keyspace } = node.replica!;
  const keys: string[] = [];
  let cursor = 0n;
  do {
    cursor = keyspace.scan(cursor, 1000, nowMs, (ref) => {
      const start = keyspace.keyStart(ref);
      const bytes = keyspace.keyBuffer(ref).subarray(start, start + keyspace.keyLength(ref));
      const key = Buffer.from(bytes).toString("latin1");
      if (readCacheEntryKey(key) !== null) keys.push(key);
    });
  } while (cursor !== 0n);
  return keys;
}

function has(node: SimNode, key: string): boolean {
  const { replica } = node;
  const name = Buffer.from(key);
  return (
    replica !== null && replica.keyspace.find(name, 0, name.length, replica.logicalNowMs()) !== 0
  );
}
