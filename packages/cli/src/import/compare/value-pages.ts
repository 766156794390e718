/** Compares one large value page by page, with ordinary commands, so that neither side sends it as a whole. */
import { isDeepStrictEqual } from "node:util";
import type { Requester } from "../../connection/node-session.ts";
import { readFields, RespError, type RespValue, type Word } from "../../connection/resp-value.ts";
import { toBytes } from "../keys.ts";
import { readAll } from "../key-reads.ts";

export const PAGE_BYTES: number = 1024 * 1024;
const PAGE_ELEMENTS_MAX = 1000;

const LENGTH_COMMANDS: ReadonlyMap<string, string> = new Map([
  ["string", "STRLEN"],
  ["list", "LLEN"],
  ["set", "SCARD"],
  ["zset", "ZCARD"],
  ["hash", "HLEN"],
  ["stream", "XLEN"],
]);

/** The same database on both sides. The sessions must decode strings as latin1. */
export interface SessionPair {
  readonly source: Requester;
  readonly cluster: Requester;
}

export interface LargeValue {
  readonly key: Buffer;
  readonly type: string;
  /** Null if a server does not report it. */
  readonly sizeBytes: number | null;
}

export function hasPages(type: string): boolean {
  return LENGTH_COMMANDS.has(type);
}

/** The key changed its type or vanished between two requests. */
class ValueChanged extends Error {}

/** @throws CliError if a side refuses a command */
export function hasSamePages(sides: SessionPair, value: LargeValue): Promise<boolean> {
  return new PagedValue(sides, value.key).isSame(value).catch((error: unknown) => {
    if (error instanceof ValueChanged) return false;
    throw error;
  });
}

type List = readonly RespValue[];

class PagedValue {
  readonly #sides: SessionPair;
  readonly #key: Buffer;
  #pageElements = PAGE_ELEMENTS_MAX;

  constructor(sides: SessionPair, key: Buffer) {
    this.#sides = sides;
    this.#key = key;
  }

  async isSame({ key, type, sizeBytes }: LargeValue): Promise<boolean> {
    const [length, ours] = await this.#both([LENGTH_COMMANDS.get(type)!, key]);
    if (length !== ours || typeof length !== "number") return false;
    if (type === "string") return this.#sameRanges("GETRANGE", length, PAGE_BYTES);
    const fitting = Math.floor((PAGE_BYTES * length) / (sizeBytes ?? 1));
    this.#pageElements = Math.max(1, Math.min(PAGE_ELEMENTS_MAX, fitting));
    if (type === "list") return this.#sameRanges("LRANGE", length, this.#pageElements);
    if (type === "zset") return this.#sameRanges("ZRANGE", length, this.#pageElements);
    if (type === "set") return this.#allScanned("SSCAN", (page) => this.#hasMembers(page));
    if (type === "hash") return this.#allScanned("HSCAN", (page) => this.#hasFields(page));
    return this.#sameStream();
  }

  async #sameRanges(command: string, length: number, step: number): Promise<boolean> {
    const scores = command === "ZRANGE" ? ["WITHSCORES"] : [];
    for (let at = 0; at < length; at += step) {
      const range = [String(at), String(at + step - 1)];
      const pages = await this.#both([command, this.#key, ...range, ...scores]);
      const [theirs, ours] = scores.length === 0 ? pages : pages.map(withNumericScores);
      if (!isDeepStrictEqual(theirs, ours)) return false;
    }
    return true;
  }

  /** The lengths are equal, so the values are equal if the cluster has every element of the source. */
  async #allScanned(
    command: string,
    isInCluster: (page: readonly string[]) => Promise<boolean>,
  ): Promise<boolean> {
    let cursor = "0";
    do {
      const request = [command, this.#key, cursor, "COUNT", String(this.#pageElements)];
      const [next, page] = (await read(this.#sides.source, request)) as [string, string[]];
      if (page.length > 0 && !(await isInCluster(page))) return false;
      cursor = next;
    } while (cursor !== "0");
    return true;
  }

  async #hasMembers(page: readonly string[]): Promise<boolean> {
    const members = page.map(toBytes);
    const found = (await read(this.#sides.cluster, ["SMISMEMBER", this.#key, ...members])) as List;
    return !found.includes(0) && this.#sameExpiries("SPEXPIRETIME", "MEMBERS", members);
  }

  async #hasFields(pairs: readonly string[]): Promise<boolean> {
    const fields = pairs.filter((_, at) => at % 2 === 0).map(toBytes);
    const values = (await read(this.#sides.cluster, ["HMGET", this.#key, ...fields])) as List;
    if (values.some((value, at) => value !== pairs[2 * at + 1])) return false;
    return this.#sameExpiries("HPEXPIRETIME", "FIELDS", fields);
  }

  /** Fields cannot expire before Redis 7.4, nor members before 8.12. */
  async #sameExpiries(command: string, keyword: string, names: readonly Word[]): Promise<boolean> {
    const { source, cluster } = this.#sides;
    const request = [command, this.#key, keyword, String(names.length), ...names];
    const [[theirs], ours] = await Promise.all([source.ask([request]), read(cluster, request)]);
    const isOld = theirs instanceof RespError && /unknown command/i.test(theirs.text);
    const times = theirs instanceof RespError && !isOld ? await read(source, request) : theirs;
    return isDeepStrictEqual(isOld ? names.map(() => -1) : times, ours);
  }

  /** Compares what `contentsOf` does for a small stream: everything except times and counters of past entries. */
  async #sameStream(): Promise<boolean> {
    const key = this.#key;
    const count = String(this.#pageElements);
    if (!(await this.#sameIds((start) => ["XRANGE", key, start, "+", "COUNT", count])))
      return false;
    const facts = await this.#both(["XINFO", "STREAM", key]);
    if (samePicked([[facts[0]], [facts[1]]], "last-generated-id") === null) return false;
    const allGroups = await this.#both(["XINFO", "GROUPS", key]);
    const groups = samePicked(allGroups, "name", "last-delivered-id");
    if (groups === null) return false;
    for (const [name] of groups) {
      const group = toBytes(name as string);
      const consumers = await this.#both(["XINFO", "CONSUMERS", key, group]);
      if (samePicked(consumers, "name") === null) return false;
      const pending = (start: string): Word[] => ["XPENDING", key, group, start, "+", count];
      // The third element is the idle time.
      if (!(await this.#sameIds(pending, (entry) => entry.toSpliced(2, 1)))) return false;
    }
    return true;
  }

  /** Pages through entries that begin with a stream ID. */
  async #sameIds(
    requestFrom: (start: string) => readonly Word[],
    essence: (entry: List) => List = (entry) => entry,
  ): Promise<boolean> {
    for (let start = "-"; ;) {
      const pages = (await this.#both(requestFrom(start))) as readonly (readonly List[])[];
      const [theirs, ours] = pages.map((page) => page.map(essence));
      if (!isDeepStrictEqual(theirs, ours)) return false;
      if (theirs.length < this.#pageElements) return true;
      start = `(${theirs.at(-1)![0] as string}`;
    }
  }

  #both(request: readonly Word[]): Promise<List> {
    return Promise.all([read(this.#sides.source, request), read(this.#sides.cluster, request)]);
  }
}

async function read(side: Requester, request: readonly Word[]): Promise<RespValue> {
  const [reply] = await readAll(side, [request]);
  if (reply instanceof RespError) throw new ValueChanged();
  return reply;
}

/** Versions of Redis print the same score with different digits. */
function withNumericScores(page: RespValue): List {
  return (page as readonly string[]).map((text, at) =>
    at % 2 === 0 || text.endsWith("inf") ? text : Number(text) + 0,
  );
}

/** Picks the named fields from each side's list of maps. Returns null if the sides differ in them. */
function samePicked(sides: List, ...names: readonly string[]): readonly List[] | null {
  const [theirs, ours] = sides.map((maps) =>
    (maps as List).map((map) => names.map((name) => readFields(map)?.get(name) ?? null)),
  );
  return isDeepStrictEqual(theirs, ours) ? theirs : null;
}
