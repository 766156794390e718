/**
 * Clients that write more data than fits in memory. Each key belongs to one client, which therefore knows its value. After
 * a write with an unknown outcome, the key has one of two values and is only read.
 */
import type { SimReply } from "../edge/reply-reader.ts";
import { askNode } from "../node-reader.ts";
import type { Prng } from "../prng.ts";
import type { Scheduler } from "../scheduler.ts";
import type { SimNode } from "../sim-node.ts";
import { TellerConnection } from "../teller-connection.ts";
import { COLD_TYPES, LARGE_TYPES, type ColdType } from "./cold-types.ts";
import type { ColdReports } from "./cold-watch.ts";

const CLIENTS = 4;
const KEYS_PER_CLIENT = 50;
const PAUSE_MS_MAX = 60;
/** A client creates its keys in pipelines of this many commands. */
const FILLED_AT_ONCE = 10;
/** The longest strings exceed a segment. */
const ITEMS = { low: 6, high: 30 };
/** The first keys of a client are large collections, which get this share of its requests. */
const LARGE_KEYS = 2;
const LARGE_SHARE = 0.15;
/** A client reads one key with each pipeline, so that it returns to memory, and chooses another at this rate. */
const FAVOURITE_CHANGE_RATE = 0.02;
const CALL = "return redis.call(unpack(ARGV))";

type Words = readonly string[];

interface Key {
  name: string;
  readonly type: ColdType;
  /** The values that the key may have. */
  values: readonly Words[];
}

interface Request {
  readonly words: Words;
  /** `reply` is null if the outcome is unknown. */
  readonly ended: (reply: SimReply | null) => void;
}

export interface ColdClientsOptions extends ColdReports {
  readonly nodes: readonly SimNode[];
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  readonly trace: (line: string) => void;
}

export class ColdClients {
  readonly #options: ColdClientsOptions;
  readonly #hasUndeclaredKeys: boolean;
  readonly #refused: (errorText: string) => void;
  readonly #clients: readonly { readonly connection: TellerConnection; readonly keys: Key[] }[];
  /** The keys that are no longer written. */
  readonly #retired: Key[] = [];
  /** Each client's frequently read key, indexed by that client's list of keys. */
  readonly #favourites = new Map<readonly Key[], Key>();
  #numbers = 0;
  #busy = 0;
  #isStopped = false;

  constructor(
    options: ColdClientsOptions,
    hasUndeclaredKeys: boolean,
    refused: (errorText: string) => void,
  ) {
    this.#options = options;
    this.#hasUndeclaredKeys = hasUndeclaredKeys;
    this.#refused = refused;
    this.#clients = Array.from({ length: CLIENTS }, () => ({
      connection: new TellerConnection(options),
      keys: Array.from({ length: KEYS_PER_CLIENT }, (_, at) => ({
        name: this.#newName(),
        type: options.prng.pick(at < LARGE_KEYS ? LARGE_TYPES : COLD_TYPES),
        values: [[]],
      })),
    }));
  }

  get isIdle(): boolean {
    return this.#isStopped && this.#busy === 0;
  }

  start(): void {
    for (const { connection, keys } of this.#clients) this.#next(connection, keys);
  }

  stop(): void {
    this.#isStopped = true;
  }

  nodeDied(node: SimNode): void {
    for (const { connection } of this.#clients) connection.nodeDied(node);
  }

  /** Checks every key in the state of a node that has converged. */
  audit(node: SimNode): void {
    for (const key of [...this.#clients.flatMap(({ keys }) => keys), ...this.#retired]) {
      this.#check(key, askNode(node, key.type.read(key.name)));
    }
  }

  #next(connection: TellerConnection, keys: readonly Key[]): void {
    const { scheduler, prng, trace } = this.#options;
    scheduler.after(prng.next() * PAUSE_MS_MAX, () => {
      if (this.#isStopped) return connection.leave();
      if (prng.chance(0.05)) connection.leave();
      const ended = (): void => {
        this.#busy--;
        this.#next(connection, keys);
      };
      this.#busy++;
      // Selecting the level also opens the connection, so that no key gets an unknown value merely because its node is down.
      connection.ask([["FERRITE.CONSISTENCY", "linearizable"]], (chosen) => {
        if (chosen?.[0].kind !== "text") return connection.forget(ended);
        const requests = this.#requests(keys);
        connection.ask(
          requests.map(({ words }) => words),
          (replies) => {
            for (const [at, request] of requests.entries()) {
              const reply = replies?.[at] ?? null;
              const errorText = reply?.kind === "error" ? reply.text : "";
              trace(`cold ${request.words.slice(0, 2).join(" ")} ${reply?.kind} ${errorText}`);
              if (errorText !== "") this.#refused(errorText);
              request.ended(errorText.startsWith("UNKNOWNOUTCOME") ? null : reply);
            }
            ended();
          },
        );
      });
    });
  }

  /** The requests of one pipeline, each for another key. */
  #requests(keys: readonly Key[]): Request[] {
    const { prng } = this.#options;
    const empty = keys.filter(({ values }) => values[0].length === 0);
    if (empty.length >= FILLED_AT_ONCE)
      return empty.slice(0, FILLED_AT_ONCE).map((key) => this.#request(key));
    const chosen = new Set(Array.from({ length: prng.between(1, 4) }, () => prng.pick(keys)));
    if (prng.chance(LARGE_SHARE)) chosen.add(prng.pick(keys.slice(0, LARGE_KEYS)));
    if (!this.#favourites.has(keys) || prng.chance(FAVOURITE_CHANGE_RATE))
      this.#favourites.set(keys, prng.pick(keys));
    const favourite = this.#favourites.get(keys)!;
    chosen.delete(favourite);
    return [...[...chosen].map((key) => this.#request(key)), this.#read(favourite)];
  }

  #request(key: Key): Request {
    const { prng } = this.#options;
    const { name, type, values } = key;
    const [before] = values;
    const write = (words: Words, after: Words): Request => ({
      words: this.#perhapsInScript(words),
      ended: (reply) => {
        if (reply === null) {
          this.#retired.push({ name, type, values: [before, after] });
          Object.assign(key, { name: this.#newName(), values: [[]] });
        } else if (reply.kind !== "error") key.values = [after];
      },
    });
    const kind = prng.between(0, 10);
    const overwrites = kind < 2 && type.create !== type.add;
    if (before.length === 0 || overwrites) {
      const items = this.#items(type, prng.between(ITEMS.low, ITEMS.high));
      return write(type.create(name, items), items);
    }
    const isLarge = LARGE_TYPES.includes(type);
    if ((kind === 2 && !isLarge) || before.length > type.itemsMax) return write(["DEL", name], []);
    if (kind < 6) {
      const items = this.#items(type, prng.between(1, isLarge ? ITEMS.high : 3));
      return write(type.add(name, items), [...before, ...items]);
    }
    if (kind === 6 && type.remove !== undefined) {
      const count = prng.between(1, ITEMS.low);
      return write(type.remove(name, before.slice(0, count)), before.slice(count));
    }
    return this.#read(key);
  }

  #read(key: Key): Request {
    return {
      words: this.#perhapsInScript(key.type.read(key.name)),
      ended: (reply) => {
        if (reply !== null && reply.kind !== "error") this.#check(key, reply);
      },
    };
  }

  #perhapsInScript(words: Words): Words {
    const { prng } = this.#options;
    if (!prng.chance(0.15)) return words;
    const keys = this.#hasUndeclaredKeys && prng.chance(0.7) ? [] : [words[1]];
    return ["EVAL", CALL, `${keys.length}`, ...keys, ...words];
  }

  #check({ name, type, values }: Key, reply: SimReply): void {
    const found = type.itemsIn(reply).join("");
    if (values.some((items) => items.join("") === found)) return;
    const short = (text: string): string => text.replaceAll(/x+/g, "");
    this.#options.problem(
      `values read back: ${name} is "${short(found)}" instead of "${short(values[0].join(""))}"`,
    );
  }

  /** The items are padded with text that the check for plaintext on encrypted disks searches for. */
  #items(type: ColdType, count: number): string[] {
    const bytes = this.#options.prng.between(40, type.itemBytesMax);
    const item = (): string =>
      `${String(this.#numbers++)
        .padStart(6, "0")
        .padEnd(bytes, "x")};`;
    return Array.from({ length: count }, item);
  }

  #newName(): string {
    return `cold${this.#numbers++}`;
  }
}
