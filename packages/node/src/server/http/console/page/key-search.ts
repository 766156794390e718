/** A search for keys on all shards, which advances a page at a time. */
import { signal } from "@preact/signals";
import { unescaped } from "./bytes-text.ts";
import { QUIETLY, Reader } from "./data-api.ts";
import { factCommands, factsOf, startScans, type Facts, type KeyScan } from "./key-scan.ts";
import { nodeError } from "./node-api.ts";

export type Listed = Facts & { key: string; isCut: boolean };

/** A page ends with this many new keys, or after this many calls of SCAN on each shard. */
const PAGE_KEYS = 100;
const PAGE_SCANS_MAX = 40;

export class KeySearch {
  readonly state = signal({ keys: [] as Listed[], isScanning: true, isDone: false, problem: "" });
  isAbandoned = false;
  readonly #keys = new Map<string, Listed>();
  #scans: KeyScan[] = [];
  #problem = "";

  /** `text` is a name or a glob pattern, with `\xHH` escapes. `onNamed` is called if a key has exactly this name. */
  async start(
    text: string,
    type: string,
    database: number,
    onNamed: (key: string) => void,
  ): Promise<void> {
    // A name such as cart[42] is a pattern too, so it is looked up both ways.
    const isPattern = text === "" || /[*?[]/.test(text);
    const lookUp = async (key: string) => {
      const facts = factsOf(
        (await new Reader({ database, key }).inspect(factCommands(key), QUIETLY)).replies,
      );
      // Opening a forbidden name shows the denial, but a pattern is rarely meant as a name.
      if (facts.type === "none" || (facts.type === null && isPattern)) return;
      if (this.isAbandoned || (type !== "" && facts.type !== type)) return;
      this.update(key, facts);
      onNamed(key);
    };
    const options = ["MATCH", unescaped(text || "*", true), ...(type ? ["TYPE", type] : [])];
    if (text !== "") await lookUp(unescaped(text)).catch(this.#fail);
    if (isPattern) this.#scans = (await startScans(database, options).catch(this.#fail)) ?? [];
    await this.scan(this.#problem);
  }

  async scan(problem = ""): Promise<void> {
    this.#problem = problem;
    this.#publish(true);
    const wanted = this.#keys.size + PAGE_KEYS;
    const pages = this.#scans.map(async (scan) => {
      for (let round = 0; round < PAGE_SCANS_MAX && !scan.isDone && !this.isAbandoned; round++) {
        for (const { key, isCut, replies } of await scan.next(factCommands))
          this.#set(key, factsOf(replies), isCut);
        if (this.#keys.size >= wanted) break;
      }
    });
    // The other shards continue without one that has failed.
    await Promise.all(pages.map((page) => page.catch(this.#fail)));
    this.#publish(false);
  }

  update(key: string, facts: Facts): void {
    this.#set(key, facts, false);
    this.#publish(this.state.peek().isScanning);
  }

  #set(key: string, facts: Facts, isCut: boolean): void {
    if (facts.type === "none") this.#keys.delete(key);
    else this.#keys.set(key, { key, isCut, ...facts });
  }

  readonly #fail = (error: unknown): undefined => void (this.#problem = nodeError(error).message);

  #publish(isScanning: boolean): void {
    const keys = [...this.#keys.values()].sort((one, other) => (one.key < other.key ? -1 : 1));
    const isDone = this.#scans.every((scan) => scan.isDone);
    this.state.value = { keys, isScanning, isDone, problem: this.#problem };
  }
}
