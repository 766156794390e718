/**
 * Random writes on a few keys of every type and size. The requests come from the argument documentation in the command table, so a new
 * command is covered without a change here. Arguments, deadlines and DUMP payloads recur, so that they collide with the stored ones.
 */
import type { Prng } from "../../../../../test/compat/prng.ts";
import { familyOf, VALUES } from "../../../../../test/fuzz/command-rounds.ts";
import { describedRequest, KEYS } from "../../../../../test/fuzz/described-requests.ts";
import type { CommandArgument, RunnableCommand } from "../../../src/engine/commands/command.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { BatchKind } from "../../../src/engine/state-machine/batch.ts";
import { inDatabase } from "../../../src/engine/state-machine/command-record.ts";
import { type ColdMachine, TABLE, transactionOf } from "./cold-machine.ts";

const START_MS = 1_800_000_000_000;
const DEADLINES_MS = [START_MS + 3000, START_MS + 60_000];
const TRIES_MAX = 10;
const LONG_TEXTS = [70, 300, 17_000].map((length) => "w".repeat(length));

/** Script commands and `FERRITE.*` are left out, because they cannot be called from a script. */
export const WRITES: readonly RunnableCommand[] = TABLE.commands
  .filter(({ name }) => !name.startsWith("ferrite."))
  .flatMap((spec) => (spec.kind === "container" ? [...spec.subcommands] : [spec]))
  .filter(({ kind, group }) => kind === "write" && group !== "scripting");
const BY_NAME = new Map(WRITES.map((command) => [command.name, command]));
const ON_ANY_KEY = WRITES.filter(({ group }) => group === "generic" || group === "server");

function repeated(count: number, text: (at: number) => string): string[] {
  return Array.from({ length: count }, (_, at) => text(at));
}

/** Commands that enlarge the initial value of the key `@` to `count` elements. */
const GROWTH: Readonly<Record<string, (count: number) => readonly string[]>> = {
  string: (count) => [`append @ ${"7".repeat(count * 30)}`],
  bitmap: (count) => [`setbit @ ${count * 300} 1`],
  hyperloglog: (count) => [`pfadd @ ${repeated(count * 3, String).join(" ")}`],
  hash: (count) => [`hset @ ${repeated(count, (at) => `field${at} ${at}`).join(" ")}`],
  list: (count) => [`rpush @ ${repeated(count, (at) => `element-${at}-of-a-list`).join(" ")}`],
  set: (count) => [`sadd @ ${repeated(count, String).join(" ")}`],
  "sorted-set": (count) => [`zadd @ ${repeated(count, (at) => `${at % 9} m${at}`).join(" ")}`],
  geo: (count) => [`geoadd @ ${repeated(count, (at) => `${at / 99} 1 m${at}`).join(" ")}`],
  stream: (count) => [
    ...repeated(Math.ceil(count / 3), (at) => `xadd @ 2-${at + 1} field ${at}`),
    "xreadgroup GROUP x y COUNT 150 STREAMS @ >",
  ],
  "vector-set": (count) => repeated(Math.ceil(count / 9), (at) => `vadd @ VALUES 2 1 ${at} v${at}`),
  bf: (count) => ["del @", `bf.reserve @ 0.01 ${count * 30}`],
  cf: (count) => ["del @", `cf.reserve @ ${count * 30}`, "cf.add @ x"],
  cms: (count) => ["del @", `cms.initbydim @ ${count * 3} 2`],
  topk: (count) => ["del @", `topk.reserve @ 2 ${count * 2} 2 0.9`],
  json: (count) => [`json.set @ $.s "${"j".repeat(count * 30)}"`],
};

export function encodeWords(words: readonly string[]): Buffer {
  return encodeRequest(words.map((word) => Buffer.from(word, "latin1")));
}

/** Runs the same entries on all `nodes`. Only the first node has the clients. */
export class RandomWorkload {
  readonly nodes: ColdMachine[];
  /** The commands that have replied without an error. */
  readonly accepted = new Set<string>();
  readonly #random: Prng;
  readonly #family: string;
  readonly #own: readonly RunnableCommand[];
  #lastKey = KEYS[0];

  constructor(nodes: ColdMachine[], random: Prng, family: string) {
    this.nodes = nodes;
    this.#random = random;
    this.#family = family;
    this.#own = WRITES.filter((command) => familyOf(command) === family);
    for (const node of nodes) node.timeMs = START_MS;
    for (const key of KEYS) this.#renew(key);
  }

  /** Returns the replies. */
  apply(records: readonly Buffer[]): string {
    return this.nodes.map((node, at) => node.apply(records, at === 0))[0];
  }

  /** The words of one write, as byte strings. */
  write(): string[] {
    const random = this.#random;
    const among = random.oneIn(15) ? WRITES : random.oneIn(2) ? ON_ANY_KEY : this.#own;
    const command = random.pick(among);
    // Frequent flushes would leave nothing to test.
    if (command.name.startsWith("flush") && !random.oneIn(4)) return this.write();
    return this.#describe(command);
  }

  /** Applies one entry of a random kind, after some time has passed. */
  step(): void {
    const random = this.#random;
    const passedMs = random.oneIn(40) ? 700 : random.below(8);
    for (const node of this.nodes) node.timeMs += passedMs;
    const database = random.oneIn(8) ? 1 : 0;
    const kind = random.below(20);
    if (kind > 16) this.#renew(random.pick(KEYS));
    else if (kind < 3) {
      const [compacts, seals] = [random.oneIn(4), random.oneIn(2)];
      const from = random.oneIn(2) ? 0 : random.below(700);
      const range = { from, to: from + random.pick([1, 200, 2000]) };
      for (const node of this.nodes) {
        node.spill(KEYS, { compacts }, database, range);
        if (seals) node.machine.keyspace.cold.segments.seal();
      }
    } else if (kind === 3) {
      for (const node of this.nodes) node.removeKeys(BatchKind.Expiry, KEYS, database);
    } else if (kind === 4) {
      this.apply([transactionOf([this.write(), this.write(), this.write()].map(encodeWords))]);
    } else if (kind === 5) {
      this.apply([encodeWords(["EVAL", "return redis.pcall(unpack(ARGV))", "0", ...this.write()])]);
    } else {
      this.#applyUntilAccepted(this.write(), database);
    }
  }

  /** Many random arguments are refused, so a refused command is tried again with others. */
  #applyUntilAccepted(first: readonly string[], database: number): void {
    const name = [first[0], `${first[0]}|${first[1]}`].find((each) => BY_NAME.has(each))!;
    for (let tries = 0; tries < TRIES_MAX; tries++) {
      const record = encodeWords(tries === 0 ? first : this.#describe(BY_NAME.get(name)!));
      if (this.apply([database === 0 ? record : inDatabase(database, record)])[0] === "-") continue;
      this.accepted.add(name);
      return;
    }
  }

  #describe(command: RunnableCommand): string[] {
    return describedRequest(command, this.#random, (argument) => this.#choose(argument));
  }

  /** Replaces the key with a value of a random size, usually of this workload's family. */
  #renew(key: string): void {
    const random = this.#random;
    const isOwn = this.#family in VALUES && !random.oneIn(6);
    const family = isOwn ? this.#family : random.pick(Object.keys(VALUES));
    const count = random.pick([0, 0, 60, 60, 700, 700]);
    const growth = count === 0 ? [] : (GROWTH[family]?.(count) ?? []);
    const lines = ["del @", ...VALUES[family], ...growth];
    if (family === "hash") {
      // A small hash keeps its packed encoding only if none of its fields has an expiry.
      lines.splice(
        2,
        1,
        random.oneIn(3) ? "persist @" : `hpexpireat @ ${random.pick(DEADLINES_MS)} FIELDS 1 y`,
      );
    }
    if (family === "set" && random.oneIn(2))
      lines.push(`saddex @ PXAT ${random.pick(DEADLINES_MS)} MEMBERS 3 y 7 44`);
    if (random.oneIn(8)) lines.push("bless set @ NO-EVICT");
    this.apply(lines.map((line) => encodeWords(line.replace("@", key).split(" "))));
  }

  #choose({ name, type }: CommandArgument): string | undefined {
    const random = this.#random;
    if (type === "key")
      return (this.#lastKey = random.oneIn(3) ? this.#lastKey : random.pick(KEYS));
    if (name === "serialized-value") {
      return this.#dump(random.oneIn(3) ? random.pick(KEYS) : this.#lastKey);
    }
    if (/^(group|consumer|index)/.test(name) && type === "string" && !random.oneIn(4)) return "x";
    if (type === "unix-time" && !random.oneIn(6)) {
      return String(random.pick(DEADLINES_MS) / (name.includes("milliseconds") ? 1 : 1000));
    }
    if (name === "ttl" && !random.oneIn(3)) return "0";
    if (type === "integer" && /^(num|index|db$|destination-db)/.test(name) && !random.oneIn(4)) {
      return random.pick(name.startsWith("num") ? ["1"] : ["0", "1"]);
    }
    if (type === "integer" && random.oneIn(2)) return random.pick(["1", "2"]);
    if (name === "subcommand") return random.pick(["GETREG", "TODENSE"]);
    return type === "string" && random.oneIn(15) ? random.pick(LONG_TEXTS) : undefined;
  }

  #dump(key: string): string | undefined {
    const reply = this.apply([
      encodeWords(["EVAL", "return redis.pcall('DUMP', ARGV[1])", "0", key]),
    ]);
    return /^\$\d/.test(reply) ? reply.slice(reply.indexOf("\n") + 1, -2) : undefined;
  }
}
