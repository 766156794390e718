/**
 * Applies our key extraction to the key specifications of every redis-server command, including those that Ferrite lacks, and compares
 * the keys and flags with COMMAND GETKEYSANDFLAGS. ACL checks rely on this extraction (S01, S07, F40, F48).
 */
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import { readReply, type ReplyNode } from "../../packages/node/test/engine/commands/reply-tree.ts";
import { acceptsCount } from "../../packages/node/src/engine/commands/registry/refusal.ts";
import type {
  KeyFlag,
  KeySpec,
  ReadCommand,
} from "../../packages/node/src/engine/commands/command.ts";
import { extractKeys } from "../../packages/node/src/engine/commands/registry/key-extraction.ts";
import { Argv } from "../../packages/node/src/engine/resp/argv.ts";
import { report } from "../e2e/harness/cluster.ts";
import { textsOf } from "./acl-vocabulary.ts";
import { Prng } from "./prng.ts";
import { type RedisServer, missingRedis, startRedis } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import type { Session } from "./target.ts";

const missing = missingRedis();
const REQUESTS_PER_COMMAND = 150;
const firstSeed = Number(process.env["COMPAT_FIRST_SEED"] ?? 1);

const WORDS = [
  "a",
  "b",
  "c",
  "key:1",
  "",
  "x",
  "0",
  "1",
  "2",
  "3",
  "-1",
  "99999999",
  "9223372036854775807",
  "1.5",
  "+1",
  "STORE",
  "store",
  "STREAMS",
  "streams",
  "KEYS",
  "GET",
  "BY",
  "WEIGHTS",
  "LIMIT",
  "COUNT",
  "ID",
];
/**
 * Redis finds the keys of these commands with command-specific code, because their key specifications are incomplete. The
 * comparison leaves them out.
 */
const BY_CODE = ["bitfield", "delex", "migrate", "set", "sort", "sort_ro"];

function items(node: ReplyNode | undefined): readonly ReplyNode[] {
  if (node?.kind !== "aggregate" || node.items === null) throw new Error("not an array");
  return node.items;
}

function text(node: ReplyNode | undefined): string {
  if (node === undefined || node.kind === "aggregate") throw new Error("not a text");
  return node.text ?? "";
}

/** Converts an array of alternating names and values to a map. */
function fields(node: ReplyNode | undefined): ReadonlyMap<string, ReplyNode> {
  const flat = items(node);
  return new Map(flat.flatMap((name, at) => (at % 2 === 0 ? [[text(name), flat[at + 1]]] : [])));
}

function beginOf(node: ReplyNode | undefined): KeySpec["beginSearch"] {
  const found = fields(node);
  const spec = fields(found.get("spec"));
  const number = (name: string): number => Number(text(spec.get(name)));
  switch (text(found.get("type"))) {
    case "index":
      return { kind: "index", index: number("index") };
    case "keyword":
      return {
        kind: "keyword",
        keyword: text(spec.get("keyword")),
        startFrom: number("startfrom"),
      };
    default:
      return { kind: "unknown" };
  }
}

function findOf(node: ReplyNode | undefined): KeySpec["findKeys"] {
  const found = fields(node);
  const spec = fields(found.get("spec"));
  const number = (name: string): number => Number(text(spec.get(name)));
  const keyStep = (): number => number("keystep");
  switch (text(found.get("type"))) {
    case "range":
      return {
        kind: "range",
        lastKey: number("lastkey"),
        keyStep: keyStep(),
        limit: number("limit"),
      };
    case "keynum":
      return {
        kind: "keynum",
        keyNumberIndex: number("keynumidx"),
        firstKey: number("firstkey"),
        keyStep: keyStep(),
      };
    default:
      return { kind: "unknown" };
  }
}

function specOf(node: ReplyNode): KeySpec {
  const found = fields(node);
  return {
    flags: textsOf(found.get("flags")!) as KeyFlag[],
    beginSearch: beginOf(found.get("begin_search")),
    findKeys: findOf(found.get("find_keys")),
  };
}

type KeyedCommand = Pick<ReadCommand, "name" | "arity" | "keySpecs">;

/** Parses an element of COMMAND INFO into the command and its subcommands. */
function commandsOf(node: ReplyNode): KeyedCommand[] {
  const parts = items(node);
  const own = {
    name: text(parts[0]),
    arity: Number(text(parts[1])),
    keySpecs: items(parts[8]).map(specOf),
  };
  return [own, ...items(parts[9]).flatMap(commandsOf)];
}

function requestOf(random: Prng, { name, arity }: KeyedCommand): string[] {
  const words = name.split("|");
  const count = arity > 0 ? arity : -arity + random.below(8);
  while (words.length < count) words.push(random.pick(WORDS));
  return words;
}

function ours(command: KeyedCommand, words: readonly string[]): string {
  const argv = new Argv();
  argv.reset(Buffer.from(words.join(""), "latin1"));
  let at = 0;
  for (const word of words) argv.push(at, (at += word.length));
  const keys = extractKeys(command as ReadCommand, argv);
  if (keys === null) return CONTRADICTION;
  if (keys.length === 0) return "none";
  return keys.map(({ index, flags }) => `${words[index]} ${flags.toSorted().join("+")}`).join(", ");
}

/**
 * What `ours` returns if a request's key count argument is invalid. Redis then falls back to command-specific code, which guesses
 * the keys and reports no flags. Ferrite allows such a request only for users who may access all keys.
 */
const CONTRADICTION = "contradiction";

/** Matches the results that Redis gives when it cannot apply a key specification: no keys, or keys without flags. */
const GUESSED = /^(none|[^ ]* (, [^ ]* )*)$/;

/**
 * Whether Ferrite checks more keys than Redis. Redis gives up when one specification fails (a key count that is 0 or exceeds the
 * arguments, or a missing optional key). Ferrite still checks the keys that are present.
 */
function isStricter(actual: string, expected: string): boolean {
  return GUESSED.test(expected) && actual !== "none";
}

function theirs(reply: Buffer): string {
  const { node } = readReply(reply)!;
  if (node.kind === "line") return node.type === "-" ? "none" : node.text;
  const keys = items(node).map((item) => {
    const [key, flags] = items(item);
    return `${text(key)} ${textsOf(flags).toSorted().join("+")}`;
  });
  return keys.length === 0 ? "none" : keys.join(", ");
}

describe.skipIf(missing !== null)("With redis-server's own key specifications", () => {
  let redis: RedisServer;
  let session: Session;
  beforeAll(async () => {
    redis = await startRedis();
    session = await redis.target.open(2);
  });
  afterAll(async () => {
    await session.close();
    await redis.stop();
  });

  test("Ferrite finds the keys that redis-server finds, for every command whose specifications are complete (S01, S07, F40, F48)", async () => {
    const [reply] = await session.exchange([encodeWords(["COMMAND"])]);
    const all = items(readReply(reply)!.node).flatMap(commandsOf);
    const keyed = all.filter(({ keySpecs }) => keySpecs.length > 0);
    const isByCode = ({ keySpecs }: KeyedCommand): boolean =>
      keySpecs.some(
        ({ flags, beginSearch }) =>
          flags.includes("incomplete") ||
          flags.includes("variable_flags") ||
          beginSearch.kind === "unknown",
      );
    expect(
      keyed
        .filter(isByCode)
        .map(({ name }) => name)
        .toSorted(),
    ).toEqual(BY_CODE);
    let compared = 0;
    let found = 0;
    for (const command of keyed.filter((each) => !isByCode(each))) {
      const random = new Prng(firstSeed);
      const requests = Array.from({ length: REQUESTS_PER_COMMAND }, () =>
        requestOf(random, command),
      );
      expect(requests.every(({ length }) => acceptsCount(command.arity, length))).toBe(true);
      const replies = await session.exchange(
        requests.map((words) => encodeWords(["COMMAND", "GETKEYSANDFLAGS", ...words])),
      );
      for (const [at, words] of requests.entries()) {
        const expected = theirs(replies[at]);
        const actual = ours(command, words);
        const what = JSON.stringify(words);
        if (!isStricter(actual, expected)) expect(actual, what).toBe(expected);
        compared++;
        if (expected !== "none") found++;
      }
    }
    report(`${keyed.length} commands with keys, ${compared} requests, keys in ${found} of them`);
    expect(keyed.length).toBeGreaterThan(150);
    expect(found).toBeGreaterThan(compared / 2);
    expect(found).toBeLessThan(compared);
  });
});
