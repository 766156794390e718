/**
 * The bank workload. Transactions move money between accounts, through every node and under all faults. An atomic read
 * of all accounts must sum to zero, at any time and on any node.
 * Some transfers increment and decrement in a transaction or script. Others WATCH two accounts, read them, wait, and
 * write the new balances, so a missed conflict changes the sum.
 */
import { hash } from "node:crypto";
import type { SimReply } from "./edge/reply-reader.ts";
import { textOf } from "./growing-keys.ts";
import { askNode } from "./node-reader.ts";
import type { Prng } from "./prng.ts";
import type { Scheduler } from "./scheduler.ts";
import type { SimNode } from "./sim-node.ts";
import { TellerConnection } from "./teller-connection.ts";

const ACCOUNTS: readonly string[] = ["account0", "account1", "account2"];
/** The script returns all balances, so that its result can be audited. */
const MOVE = `redis.call("DECRBY", KEYS[1], ARGV[1])
redis.call("INCRBY", KEYS[2], ARGV[1])
return redis.call("MGET", unpack(KEYS))`;
const TELLERS = 3;
const PAUSE_MS_MAX = 150;
/** Maximum delay between a WATCH transfer's read and its write. It spans hundreds of peer messages. */
const THINK_MS_MAX = 60;

export interface BankOptions {
  readonly nodes: readonly SimNode[];
  readonly scheduler: Scheduler;
  readonly prng: Prng;
  readonly trace: (line: string) => void;
  readonly problem: (sentence: string) => void;
  readonly count: (kind: string) => void;
}

export class Bank {
  readonly #options: BankOptions;
  readonly #tellers: readonly TellerConnection[];
  #isStopped = false;
  #busy = 0;

  constructor(options: BankOptions) {
    this.#options = options;
    this.#tellers = Array.from({ length: TELLERS }, () => new TellerConnection(options));
  }

  start(): void {
    for (const teller of this.#tellers) this.#next(teller);
  }

  /** Starts no more transfers. Pending ones finish. */
  stop(): void {
    this.#isStopped = true;
  }

  get isIdle(): boolean {
    return this.#isStopped && this.#busy === 0;
  }

  nodeDied(node: SimNode): void {
    for (const teller of this.#tellers) teller.nodeDied(node);
  }

  /** Audits every node, after they have converged. */
  finish(): void {
    for (const node of this.#options.nodes) {
      this.#audit(askNode(node, ["MGET", ...ACCOUNTS]), node.label);
    }
  }

  #next(teller: TellerConnection): void {
    const { scheduler, prng } = this.#options;
    scheduler.after(prng.next() * PAUSE_MS_MAX, () => {
      if (this.#isStopped) return teller.leave();
      this.#busy++;
      const done = (): void => {
        this.#busy--;
        this.#next(teller);
      };
      const serve = prng.pick([
        () => this.#readAll(teller, done),
        () => this.#move(teller, done),
        () => this.#moveWithWatch(teller, done),
        () => this.#moveWithWatch(teller, done),
        () => this.#moveByScript(teller, done),
      ]);
      serve();
    });
  }

  #readAll(teller: TellerConnection, done: () => void): void {
    const read = ACCOUNTS.map((account) => ["GET", account]);
    teller.transact(read, (answer) => {
      if (answer !== null) this.#audit(answer, "a client");
      done();
    });
  }

  #move(teller: TellerConnection, done: () => void): void {
    const { amount, from, to } = this.#order();
    const commands = [
      ["INCRBY", from, `${-amount}`],
      ["INCRBY", to, `${amount}`],
    ];
    teller.transact(commands, (answer) => this.#moved(answer, done));
  }

  #moveWithWatch(teller: TellerConnection, done: () => void): void {
    const { scheduler, prng } = this.#options;
    const { amount, from, to } = this.#order();
    const requests = [
      ["WATCH", from, to],
      ["MGET", from, to],
    ];
    teller.ask(requests, (answers) => {
      const [watched, read] = answers ?? [];
      if (watched?.kind !== "text" || read?.kind !== "list") return teller.forget(done);
      const [had, has] = read.items.map((item) => Number(textOf(item)));
      const { connections } = teller;
      scheduler.after(prng.next() * THINK_MS_MAX, () => {
        if (teller.connections !== connections) return done();
        const commands = [
          ["SET", from, `${had - amount}`],
          ["SET", to, `${has + amount}`],
        ];
        teller.transact(commands, (answer) => this.#moved(answer, done));
      });
    });
  }

  /** Tries EVALSHA first. After one EVAL every node must know the script, even one that was restored from a snapshot. */
  #moveByScript(teller: TellerConnection, done: () => void): void {
    const { amount, from, to } = this.#order();
    const rest = ACCOUNTS.filter((account) => account !== from && account !== to);
    const words = [`${ACCOUNTS.length}`, from, to, ...rest, `${amount}`];
    const run = (command: readonly string[]): void =>
      teller.ask([[...command, ...words]], (answers) => {
        const answer = answers?.[0];
        if (answer?.kind === "error" && answer.text.startsWith("NOSCRIPT")) {
          return run(["EVAL", MOVE]);
        }
        if (answer !== undefined) this.#audit(answer, "a script");
        if (answer?.kind === "list") this.#options.count("script applied");
        done();
      });
    run(["EVALSHA", hash("sha1", MOVE)]);
  }

  #order(): { readonly amount: number; readonly from: string; readonly to: string } {
    const { prng } = this.#options;
    const from = prng.between(0, ACCOUNTS.length);
    const to = (from + prng.between(1, ACCOUNTS.length)) % ACCOUNTS.length;
    return { amount: prng.between(1, 100), from: ACCOUNTS[from], to: ACCOUNTS[to] };
  }

  #moved(answer: SimReply | null, done: () => void): void {
    const isNil = answer?.kind === "list" && answer.items.length === 0;
    if (isNil) this.#options.count("watched key changed");
    else if (answer?.kind === "list") this.#options.count("transaction applied");
    done();
  }

  #audit(answer: SimReply, who: string): void {
    if (answer.kind !== "list" || answer.items.length === 0) return;
    const values = answer.items.map(textOf);
    const sum = values.reduce((total, value) => total + Number(value), 0);
    if (sum === 0) return;
    this.#options.problem(`${who} reads balances that do not sum to zero: ${values.join(", ")}`);
  }
}
