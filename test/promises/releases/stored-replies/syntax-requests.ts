/**
 * Generates requests from the syntax in this build's command table, so a new command or option is covered as soon as it is declared.
 * Most arguments fit the sample keys. The others are boundary values or invalid.
 */
import type {
  CommandArgument,
  CommandSpec,
} from "../../../../packages/node/src/engine/commands/command.ts";
import { isForScripts } from "../../../../packages/node/src/engine/commands/scripting/for-scripts.ts";
import { payloadFooter } from "../../../../packages/node/src/engine/rdb/payload.ts";
import { createCommandTable } from "../../../../packages/node/src/server/commands/all-commands.ts";
import { FilterGenerator } from "../../../compat/filter-generator.ts";
import type { Prng } from "../../../compat/prng.ts";
import { RequestWords } from "../../../compat/request-words.ts";
import { HASH_TAG, keysFor, SAMPLE_KEYS } from "./sample-keys.ts";

/** Every command and subcommand, including those that scripts may not call. */
export const COMMANDS: readonly CommandSpec[] = createCommandTable().commands.flatMap((command) =>
  command.kind === "container" ? [command, ...command.subcommands] : [command],
);

export const SCRIPT_COMMANDS: readonly CommandSpec[] = COMMANDS.filter(
  (command) => command.kind !== "container" && isForScripts(command),
);

const MEMBERS = "a b c d 1 2 7";
const STREAM_IDS = "1-1 2-0 3-0 4-0 5-0 9-9 0 0-0 2 $ > + - (2-0 7-* 18446744073709551615-1";
const JSON_VALUES =
  '1 2 2.5 "x" "y" true null [] [1,"x"] {} {"n":null} {"n":{"m":[2]}} 1e400 {"n": [1,] {"n":1,} "\\x \xef\xbb\xbf1';

/** Typical values. The first pattern that matches `COMMAND GROUP ARGUMENT` applies. A value may have several words, joined by `~`. */
const VALUES: readonly (readonly [RegExp, string])[] = [
  [/^json\.str\w+ json path$/, "$.s $.s .s $..s $.* $.new .n"],
  [/^json\.arr\w+ json path$/, "$.list .list $..list $ . $..* $.list[3] .n $.new"],
  [/^json\.strappend json json_value$/, '"x" "y" "z" "" "\\u00e9" 1'],
  [/^tdigest\.trimmed_mean \S+ low/, "0 0.1 0.5"],
  [/^tdigest\.trimmed_mean \S+ high/, "0.5 0.9 1"],
  [/^xsetid stream last-id$/, "5-0 9-9 9-9 3-0 0"],
  [/^xreadgroup stream id$/, "> > > 0 2-0 $ +"],
  [/ stream (id|start|end|last-?id|max-deleted-id)$/, STREAM_IDS],
  [/ ferrite owner$/, "a a b"],
  [/ stream group$/, "g g g h new"],
  [/ stream (min-idle-time|threshold|entries-?(read|added))$/, "0 0 1 3 5 100"],
  [
    / json path$/,
    "$ . $.n .n $.large $.s .s $.list .list $.list[0] $.list[-1] $.list[0:2] $.o .o $.flag .flag $..n $..list $.* $..* $.new .new $.no.no $.list[?(@>1)] $[",
  ],
  [/ json json_value$/, JSON_VALUES],
  [/ vector-set (json|attributes)$/, JSON_VALUES],
  [/ vector-set vector$/, "2~1~2 2~0.5~-3 2~1~2 3~1~2~3 12345678"],
  [/ vector-set vector_or_element$/, "a b 2~1~2 12345678"],
  [/(lex\w* sorted-set (min|max)|vector-set (start|end))$/, "- + [a (a [c (d"],
  [/ sorted-set (min|max|start|stop)$/, "0 1 2 -1 5 (1 -inf +inf - + [b"],
  [/ geo (longitude|latitude)$/, "13.4 15 38.1 37.5"],
  [/ geo (radius|width|height)$/, "0 1 200 5000.5"],
  [/ bitmap encoding$/, "u8 i5 u63 i64 u64"],
  [/ bitmap (bit|value)$/, "0 1"],
  [/ bitmap (start|end)$/, "0 1 9 -1 -2 -90"],
  [/ bitmap offset$/, "0 1 7 100 #1"],
  [/ (error|error_rate|probability|decay|quantile)$/, "0.01 0.1 0.5 0.9"],
  [/ (capacity|compression|width)$/, "2 10 100"],
  [/ (depth|topk|expansion|bucketsize|maxiterations)$/, "1 2 2 4"],
  [/ (cursor|iterator)$/, "0 0 0 1"],
  [/ (db|destination-db|index1|index2)$/, "0 1 2 16"],
  [/ unix-time-seconds$/, "1 4102444800 4102444801"],
  [/ unix-time-milliseconds$/, "1 4102444800000 4102444800499"],
  [/ (seconds|\S*milliseconds|ttl)$/, "1 100 100000"],
  [/ (by|get)-pattern$/, "# nosort {b}* {b}hash->* weight:*"],
  [/ (lower|upper)bound$/, "0 5 100 1.5"],
  [/ generic type$/, "string hash zset stream ReJSON-RL vectorset"],
  [/ section$/, "server memory replication cluster keyspace clients all default"],
  [/ subcommand$/, "GETREG DECODE ENCODING TODENSE"],
];

const VALUES_OF_TYPE: Partial<Record<CommandArgument["type"], string>> = {
  integer: "0 1 1 2 2 3 5 -1 -2",
  double: "0 1 2 0.1 2.5 -1.5 1e20",
  pattern: "* a* ? [a-c] {b}s*",
};

/** The names of the arguments that say how often the next repeated argument occurs. */
const COUNT_NAME = /^num(keys|fields|ids)$/;

/** These commands refuse a key that exists. */
const CREATES_KEY = /^restore$|\.(reserve|create|initby)/;

/** Payloads of RESTORE: a string, a set, a truncated string and an unknown type. */
const PAYLOADS = ["\x00\x01a", "\x02\x02\x01a\x01b", "\x00\x05a", "\x08\x01a"].map(
  (value) => value + payloadFooter(Buffer.from(value)).toString("latin1"),
);

function tokensOf(syntax: readonly CommandArgument[]): string[] {
  return syntax.flatMap(({ token, arguments: inner = [] }) => [
    ...(token === undefined ? [] : [token]),
    ...tokensOf(inner),
  ]);
}

/** Keywords that a command's parser may know: those of the commands that share one with it, and those that only `differs` names. */
function relatedTokens({ arguments: syntax, differs = "" }: CommandSpec): string[] {
  const own = tokensOf(syntax);
  const related = SCRIPT_COMMANDS.map((other) => tokensOf(other.arguments)).filter((tokens) =>
    tokens.some((token) => own.includes(token) && token !== "COUNT"),
  );
  return [...new Set(["NONSENSE", ...related.flat(), ...(differs.match(/(?<=`)[A-Z]+/g) ?? [])])];
}

export class SyntaxRequests {
  readonly #random: Prng;
  readonly #words: RequestWords;
  readonly #command: CommandSpec;
  readonly #relatedTokens: readonly string[];
  /** The current request has only typical values. */
  #isTypical = false;
  /** One in this many optional arguments is present. */
  #optionRarity = 2;
  /** How often repeated arguments occur, once a count has announced it. */
  #repeats: number | null = null;

  constructor(random: Prng, command: CommandSpec) {
    this.#random = random;
    this.#words = new RequestWords(random);
    this.#command = command;
    this.#relatedTokens = relatedTokens(command);
  }

  next(): string[] {
    const random = this.#random;
    this.#isTypical = random.oneIn(3);
    this.#optionRarity = random.pick([2, 2, 4, 20]);
    const { name, arguments: syntax } = this.#command;
    // XREAD needs as many IDs as keys, although it has no count.
    this.#repeats = random.oneIn(6) ? null : 1 + random.below(2);
    const parts = syntax.map((argument) => this.#argument(argument));
    if (!this.#isTypical && random.oneIn(3)) this.#disorder(parts);
    if (!this.#isTypical && random.oneIn(6)) {
      const at = random.oneIn(2) ? parts.length : random.below(parts.length + 1);
      parts.splice(at, 0, [random.pick(this.#relatedTokens), "1"].slice(0, 1 + random.below(2)));
    }
    const words = parts.flat();
    if (!this.#isTypical && random.oneIn(6)) this.#misspell(words);
    return [...name.split("|").map((word) => this.#words.word([word.toUpperCase()])), ...words];
  }

  /** Moves, adds or omits an argument. */
  #disorder(parts: string[][]): void {
    const random = this.#random;
    if (parts.length === 0) return;
    const from = random.below(parts.length);
    const part = random.oneIn(2)
      ? parts.splice(from, 1)[0]
      : this.#occurrence(this.#command.arguments[from], true);
    if (!random.oneIn(4))
      parts.splice(random.oneIn(2) ? from : random.below(parts.length + 1), 0, part);
  }

  #misspell(words: string[]): void {
    const random = this.#random;
    const at = random.below(words.length + 1);
    random.pick([
      () => words.splice(at),
      () => words.pop(),
      () => words.splice(at, 1),
      () => words.splice(at, random.below(2), this.#words.text()),
      () => words.push(this.#words.text()),
    ])();
  }

  #argument(argument: CommandArgument): string[] {
    const { flags = [] } = argument;
    if (flags.includes("optional") && !this.#random.oneIn(this.#optionRarity)) return [];
    if (!flags.includes("multiple")) {
      // A second draw of an option may conflict with the first.
      const isTwice = flags.includes("optional") && !this.#isTypical && this.#random.oneIn(4);
      return [
        ...this.#occurrence(argument, true),
        ...(isTwice ? this.#occurrence(argument, true) : []),
      ];
    }
    const count = this.#repeats ?? 1 + this.#random.below(3);
    return Array.from({ length: count }, (_, index) =>
      this.#occurrence(argument, index === 0 || flags.includes("multiple_token")),
    ).flat();
  }

  #occurrence(argument: CommandArgument, hasToken: boolean): string[] {
    const { type, token, arguments: inner = [] } = argument;
    const words = token !== undefined && hasToken ? [this.#words.word([token])] : [];
    if (type === "pure-token")
      return !this.#isTypical && this.#random.oneIn(8)
        ? [this.#random.pick(this.#relatedTokens)]
        : words;
    if (type === "oneof") return [...words, ...this.#argument(this.#random.pick(inner))];
    if (type === "block") return [...words, ...inner.flatMap((part) => this.#argument(part))];
    const isOdd = !this.#isTypical && this.#random.oneIn(type === "key" ? 8 : 4);
    return [...words, ...(isOdd ? [this.#oddValue(argument)] : this.#typicalValue(argument))];
  }

  #typicalValue({ name, type }: CommandArgument): string[] {
    const random = this.#random;
    const command = this.#command;
    if (type === "key") {
      const isNew = CREATES_KEY.test(command.name) && !random.oneIn(4);
      return [isNew ? `${HASH_TAG}new-${random.below(100)}` : random.pick(keysFor(command))];
    }
    if (name === "serialized-value") return [random.pick(PAYLOADS)];
    if (name === "expression") return [new FilterGenerator(random).expression()];
    if (COUNT_NAME.test(name)) return [String((this.#repeats = 1 + random.below(3)))];
    const place = `${command.name} ${command.group} ${name}`;
    const values = VALUES.find(([pattern]) => pattern.test(place))?.[1] ?? VALUES_OF_TYPE[type];
    return random.pick((values ?? MEMBERS).split(" ")).split("~");
  }

  #oddValue({ type }: CommandArgument): string {
    const words = this.#words;
    if (type === "key") return words.oneIn(4) ? words.key() : words.pick(SAMPLE_KEYS);
    if (type === "pattern") return words.pattern();
    if (type === "double") return words.float();
    return type === "string" ? words.text() : words.integer();
  }
}
