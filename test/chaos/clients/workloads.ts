/** The clients' workloads: registers, lists of tokens, counters and sets, each on its own keys. */
import type { Prng } from "../../sim/world/prng.ts";
import { KeyPool } from "./key-pool.ts";
import type { Call, Model } from "./operation.ts";

export interface Request {
  readonly model: Model;
  readonly key: string;
  readonly call: Call;
  readonly words: readonly string[];
  /** The write is followed by a WAIT for this many other nodes. */
  readonly waitFor?: number;
}

/** A client's read consistency and its request generator. */
export interface Role {
  /** A client with the default never sends FERRITE.CONSISTENCY. */
  readonly consistency: "default" | "session";
  readonly next: (random: Prng) => Request;
}

/** The key pools and the source of unique values that a run's clients share. */
export class Workloads {
  readonly #registers = new KeyPool("register", { keys: 6, usesMax: 150 });
  readonly #lists = new KeyPool("list", { keys: 4, usesMax: 300 });
  readonly #counters = new KeyPool("counter", { keys: 3, usesMax: 400 });
  readonly #nodes: number;
  #given = 0;

  constructor(nodes: number) {
    this.#nodes = nodes;
  }

  /** Assigns the roles round-robin by client number. */
  of(number: number): Role {
    const roles: readonly Role[] = [
      { consistency: "default", next: (random) => this.#register(random) },
      { consistency: "session", next: (random) => this.#list(random) },
      { consistency: "default", next: (random) => this.#counter(random) },
      { consistency: "default", next: (random) => this.#list(random) },
      { consistency: "default", next: (random) => this.#element(random) },
    ];
    return roles[number % roles.length];
  }

  /** A role that only writes. */
  probe(): Role {
    return { consistency: "default", next: () => this.#add() };
  }

  #register(random: Prng): Request {
    const model = "register";
    const key = this.#registers.next(random);
    if (random.chance(0.5)) return { model, key, call: { kind: "read" }, words: ["GET", key] };
    const value = this.#unique();
    const kind = random.chance(0.25) ? "swap" : "write";
    const words = kind === "swap" ? ["GETSET", key, value] : ["SET", key, value];
    return { model, key, call: { kind, value }, words };
  }

  #list(random: Prng): Request {
    const model = "list";
    const key = this.#lists.next(random);
    if (random.chance(0.4)) return { model, key, call: { kind: "read" }, words: ["GET", key] };
    const token = this.#unique();
    return { model, key, call: { kind: "append", token }, words: ["APPEND", key, `${token},`] };
  }

  #counter(random: Prng): Request {
    const model = "counter";
    const key = this.#counters.next(random);
    if (random.chance(0.3)) return { model, key, call: { kind: "read" }, words: ["GET", key] };
    return { model, key, call: { kind: "increment" }, words: ["INCR", key] };
  }

  #element(random: Prng): Request {
    const request = this.#add();
    return random.chance(0.2) ? { ...request, waitFor: random.between(1, this.#nodes) } : request;
  }

  #add(): Request {
    const key = `set:${this.#unique()}`;
    return { model: "set", key, call: { kind: "add" }, words: ["SET", key, key] };
  }

  #unique(): string {
    return String(this.#given++);
  }
}
