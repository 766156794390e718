/** Pages through the keys of all shards with SCAN, and loads facts about them without reading their values. */
import { inspect, numberOf, pairsOf, read, startOf } from "./data-api.js";
import { select } from "./elements.js";
import { get, NodeError } from "./node-api.js";

/** @typedef {import("./data-api.js").Target} Target */
/**
 * A fact is null if the user may not run its command.
 * @typedef {{ type: string | null, ttlMs: number | null, memory: number | null, tier: string | null }} Facts
 */

const DATABASES = 16;
/** SCAN's COUNT grows from the first to the second value while few keys match. */
const SCAN_COUNT_MIN = 100;
const SCAN_COUNT_MAX = 3200;
/** The keys whose facts one request loads. */
const KEYS_PER_REQUEST = 100;

/**
 * Hidden in a sharded cluster, which has one database.
 * @param {import("./node-api.js").Session} session
 */
export function databaseSelect({ shards }) {
  const made = select(
    "Database",
    Array.from({ length: DATABASES }, (_, at) => [at, `Database ${at}`]),
  );
  made.hidden = shards.length > 0;
  return made;
}

/**
 * One scan for each shard that the cluster has now.
 * @param {number} database
 * @param {readonly string[]} options of SCAN
 */
export async function startScans(database, options) {
  /** @type {import("./node-api.js").Session} */
  const { shards } = await get("session");
  return (shards.length === 0 ? [undefined] : shards).map(
    (shard) => new KeyScan({ database, shard }, options),
  );
}

export class KeyScan {
  isDone = false;
  #cursor = "0";
  #count = SCAN_COUNT_MIN;
  #options;

  /**
   * @param {Target} target
   * @param {readonly string[]} options
   */
  constructor(target, options) {
    this.target = target;
    this.#options = options;
  }

  /**
   * The next keys, each with the replies to `commandsOf`. A name that is too long to be sent has no replies. After an
   * error, the same page can be requested again.
   * @param {(key: string) => string[][]} commandsOf
   * @returns {Promise<{ key: string, isCut: boolean, replies: any[] }[]>}
   */
  async next(commandsOf) {
    const command = ["SCAN", this.#cursor, "COUNT", String(this.#count), ...this.#options];
    const [cursor, names] = startOf(await read(this.target, command));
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
      const { replies } = await inspect(this.target, commands.flat(), { skip_denied: true });
      for (const [index, name] of part.entries()) {
        const own = replies.splice(0, commands[index].length);
        found.push({ key: startOf(name), isCut: typeof name !== "string", replies: own });
      }
    }
    this.#cursor = cursor;
    this.isDone = cursor === "0";
    const isSparse = names.length < SCAN_COUNT_MIN / 2;
    if (isSparse) this.#count = Math.min(2 * this.#count, SCAN_COUNT_MAX);
    return found;
  }
}

/**
 * None of these reads a cold value from disk.
 * @param {string} key
 */
export function factCommands(key) {
  return [
    ["TYPE", key],
    ["PTTL", key],
    ["MEMORY", "USAGE", key],
    ["KEYINFO", key],
  ];
}

/**
 * @param {any[]} replies to `factCommands`
 * @returns {Facts}
 */
export function factsOf([type, ttl, memory, info]) {
  const known = new Map(pairsOf(info));
  return {
    type: typeof type === "string" ? type : (known.get("type") ?? null),
    ttlMs: numberOf(ttl) ?? numberOf(known.get("ttl_ms")),
    memory: numberOf(memory),
    tier: known.get("hot_cache_status") ?? null,
  };
}
