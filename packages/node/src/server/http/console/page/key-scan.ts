/** Pages through the keys of all shards with SCAN, and loads facts about them without reading their values. */
import { itemsOf, numberOf, pairsOf, QUIETLY, Reader, textOf } from "./data-api.ts";
import type { Command, Reply, Target } from "./data-api.ts";
import { NodeError, refreshSession } from "./node-api.ts";

/** A fact is null if the user may not run its command. */
export type Facts = {
  type: string | null;
  ttlMs: number | null;
  memory: number | null;
  tier: string | null;
};

export const DATABASES = Array.from({ length: 16 }, (_, at) => [at, `Database ${at}`] as const);
/** SCAN's COUNT grows from the first to the second value while few keys match. */
const SCAN_COUNT_MIN = 100;
const SCAN_COUNT_MAX = 3200;
/** The node runs up to 1,000 commands of one request. */
const KEYS_PER_REQUEST = 250;

/** One scan for each shard that the cluster has now. `options` are those of SCAN. */
export async function startScans(
  database: number,
  options: string[],
  count = SCAN_COUNT_MIN,
): Promise<KeyScan[]> {
  const { shards } = await refreshSession();
  return (shards.length === 0 ? [undefined] : shards).map(
    (shard) => new KeyScan({ database, shard }, options, count),
  );
}

export class KeyScan {
  readonly target: Target;
  isDone = false;
  #cursor = "0";
  #count: number;
  readonly #options: string[];

  constructor(target: Target, options: string[], count: number) {
    this.target = target;
    this.#options = options;
    this.#count = count;
  }

  /** The next keys, with the replies to `commandsOf` unless a name is truncated. After an error, it repeats the page. */
  async next(
    commandsOf: (key: string) => Command[],
  ): Promise<{ key: string; isCut: boolean; replies: Reply[] }[]> {
    const reader = new Reader(this.target);
    const command = ["SCAN", this.#cursor, "COUNT", String(this.#count), ...this.#options];
    const [cursor, names] = itemsOf(await reader.read(command));
    if (!Array.isArray(names)) {
      this.#count = SCAN_COUNT_MIN;
      throw new NodeError(
        400,
        "The names on this page were too long. Try again for a smaller page.",
      );
    }
    const found = [];
    for (let at = 0; at < names.length; at += KEYS_PER_REQUEST) {
      const part = names.slice(at, at + KEYS_PER_REQUEST);
      const commands = part.map((name) => (typeof name === "string" ? commandsOf(name) : []));
      const { replies } = await reader.inspect(commands.flat(), QUIETLY);
      for (const [index, name] of part.entries()) {
        const own = replies.splice(0, commands[index].length);
        found.push({ key: textOf(name), isCut: typeof name !== "string", replies: own });
      }
    }
    this.#cursor = textOf(cursor);
    this.isDone = cursor === "0";
    if (names.length < SCAN_COUNT_MIN / 2) this.#count = Math.min(2 * this.#count, SCAN_COUNT_MAX);
    return found;
  }
}

/** None of these reads a cold value from disk. */
export function factCommands(key: string): Command[] {
  return [["TYPE"], ["PTTL"], ["MEMORY", "USAGE"], ["KEYINFO"]].map((words) => [...words, key]);
}

export function factsOf([type, ttl, memory, info]: Reply[]): Facts {
  const known = new Map(pairsOf(info));
  return {
    type: textOf(type) || textOf(known.get("type")) || null,
    ttlMs: numberOf(ttl) ?? numberOf(known.get("ttl_ms")),
    memory: numberOf(memory),
    tier: textOf(known.get("hot_cache_status")) || null,
  };
}
