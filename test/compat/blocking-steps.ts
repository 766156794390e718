/** Generates steps in which clients push to, pop from, change and block on a few keys. */
import type { Prng } from "./prng.ts";
import type { Step } from "./blocking-conversation.ts";

const KEYS: readonly string[] = ["a", "b", "c"];
const DATABASES: readonly string[] = ["0", "0", "1"];
const READ_GROUP: readonly string[] = ["XREADGROUP", "GROUP", "g", "worker", "BLOCK", "0"];
const SIDES: readonly string[] = ["LEFT", "RIGHT"];

/** A script that writes to two databases. */
const SCRIPT =
  "redis.pcall('RPUSH', KEYS[1], ARGV[3]) redis.call('SELECT', ARGV[1]) redis.pcall('ZADD', ARGV[2], 1, ARGV[3])";

export class WaitingSteps {
  readonly #prng: Prng;
  readonly #clients: number;
  #elements = 0;

  constructor(prng: Prng, clients: number) {
    this.#prng = prng;
    this.#clients = clients;
  }

  /** Returns a step for a client that is not blocked, or null if all are. */
  next(waiting: ReadonlySet<number>): Step | null {
    const free = Array.from({ length: this.#clients }, (_, client) => client).filter(
      (client) => !waiting.has(client),
    );
    if (free.length === 0) return null;
    const client = this.#prng.pick(free);
    // One client must stay unblocked to serve the others.
    if (free.length > 1 && this.#prng.oneIn(2)) return { client, words: this.#wait(), waits: true };
    return { client, words: this.#change() };
  }

  #wait(): readonly string[] {
    const prng = this.#prng;
    const keys = prng.oneIn(2) ? [prng.pick(KEYS)] : [prng.pick(KEYS), prng.pick(KEYS)];
    const [side, other] = [prng.pick(SIDES), prng.pick(SIDES)];
    const count = String(1 + prng.below(3));
    return prng.pick([
      ["BLPOP", ...keys, "0"],
      ["BRPOP", ...keys, "0"],
      ["BLMOVE", keys[0], prng.pick(KEYS), side, other, "0"],
      ["BRPOPLPUSH", keys[0], prng.pick(KEYS), "0"],
      ["BLMPOP", "0", String(keys.length), ...keys, side, "COUNT", count],
      ["BZPOPMIN", ...keys, "0"],
      ["BZPOPMAX", ...keys, "0"],
      ["BZMPOP", "0", String(keys.length), ...keys, "MIN", "COUNT", count],
      ["XREAD", "BLOCK", "0", "STREAMS", keys[0], "$"],
      ["XREAD", "COUNT", count, "BLOCK", "0", "STREAMS", ...keys, ...keys.map(() => "$")],
      ["XREAD", "BLOCK", "0", "STREAMS", keys[0], String(this.#elements + prng.below(20))],
      [...READ_GROUP, "COUNT", count, "STREAMS", keys[0], ">"],
      [...READ_GROUP, "NOACK", "STREAMS", ...keys, ...keys.map(() => ">")],
    ]);
  }

  #change(): readonly string[] {
    const prng = this.#prng;
    const key = prng.pick(KEYS);
    const elements = Array.from({ length: 1 + prng.below(3) }, () => `e${this.#elements++}`);
    const scored = elements.flatMap((element) => [String(prng.below(9)), element]);
    return prng.pick([
      ["RPUSH", key, ...elements],
      ["LPUSH", key, ...elements],
      ["RPUSH", key, ...elements],
      ["ZADD", key, ...scored],
      ["ZADD", key, ...scored],
      ["XADD", key, `${++this.#elements}-1`, "field", elements[0]],
      ["XGROUP", "CREATE", key, "g", "$", "MKSTREAM"],
      ["XGROUP", "DESTROY", key, "g"],
      ["LPOP", key],
      ["SET", key, "text"],
      ["DEL", key],
      ["DEL", key],
      ["RENAME", key, prng.pick(KEYS)],
      ["COPY", key, prng.pick(KEYS), "REPLACE"],
      ["LMOVE", key, prng.pick(KEYS), "LEFT", "RIGHT"],
      ["ZPOPMIN", key],
      ["BLPOP", key, "0.01"],
      ["SELECT", prng.pick(DATABASES)],
      ["MOVE", key, prng.pick(DATABASES)],
      ["SWAPDB", prng.pick(DATABASES), prng.pick(DATABASES)],
      ["COPY", key, prng.pick(KEYS), "DB", prng.pick(DATABASES), "REPLACE"],
      ["SELECT", prng.pick(DATABASES)],
      ["FLUSHDB"],
      ["XADD", key, `${++this.#elements}-1`, "field", elements[0]],
      ["XGROUP", "SETID", key, "g", "0"],
      ["XGROUP", "DELCONSUMER", key, "g", "worker"],
      ["XPENDING", key, "g"],
      ["ZINCRBY", key, "1", elements[0]],
      ["PEXPIREAT", key, "1"],
      ["EVAL", SCRIPT, "1", key, prng.pick(DATABASES), prng.pick(KEYS), ...elements],
    ]);
  }
}
