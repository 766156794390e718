/**
 * Generates requests from a command's argument documentation (COMMAND DOCS), so that new commands are covered
 * automatically.
 */
import type {
  CommandArgument,
  RunnableCommand,
} from "../../packages/node/src/engine/commands/command.ts";
import type { Prng } from "../compat/prng.ts";

export const KEYS: readonly string[] = ["a", "b", "c"];

const INTEGERS = ["0", "1", "1", "1", "2", "2", "2", "3", "10", "100", "-1"];
const DOUBLES = ["0", "1", "0.5", "0.01", "0.99", "-2.5", "40"];
const TEXTS = ["x", "x", "y", "z", "1", "2"];
/** Values for arguments that have a special syntax, by argument name. */
const FORMS: readonly (readonly [name: RegExp, texts: readonly string[]])[] = [
  [/^(id|.*[-_]id|threshold)$/i, ["0", "1-1", "2-1", "5", ">", "$"]],
  [/^(start|end|stop|min|max)$/, ["-", "+", "0", "-1", "(1", "[x"]],
  [/^operation$/, ["AND", "XOR", "NOT"]],
  [/^encoding$/, ["u8", "i64"]],
  [/^path$/, ["$", ".", "n", "a", "$.s", "$.t", "$.x", "$..*", "$..a", "$.a[0,0]", "$..[?(@.n)]"]],
  [/^json_value$/, ["1", '"x"', "[]", '{"n":null,"a":{"x":1}}']],
  [/json|attr/, ['{"n":1}', "{}", ""]],
  [/expression/, [".n > 0"]],
];
const EDGES = [
  ["", "nan", "inf", "-inf", "-0", "1e308", "-1e308", "5e-324", "3e38", "1e-40"],
  ["0.9999999999999999", "255", "256", "4294967296", "9007199254740991", "9007199254740993"],
  ["9223372036854775807", "-9223372036854775808", "18446744073709551615"],
  ["x\r\n+OK", "\u0000\u00ff", "__proto__", "w".repeat(300)],
].flat();

/** Returns the value for an argument, or undefined for the usual choice. */
export type ChooseValue = (argument: CommandArgument) => string | undefined;

export function describedRequest(
  command: RunnableCommand,
  random: Prng,
  choose?: ChooseValue,
): string[] {
  const rest = command.arguments.flatMap((argument) => wordsOf(argument, random, choose));
  if (random.oneIn(20)) rest.splice(random.below(rest.length), 1);
  return [...command.name.split("|"), ...rest];
}

function wordsOf(argument: CommandArgument, random: Prng, choose?: ChooseValue): string[] {
  const { flags = [], token } = argument;
  if (flags.includes("optional") && !random.oneIn(3)) return [];
  const words: string[] = [];
  const count = flags.includes("multiple") ? 1 + random.below(2) : 1;
  for (let index = 0; index < count; index++) {
    if (token !== undefined && (index === 0 || flags.includes("multiple_token"))) words.push(token);
    words.push(...valueOf(argument, random, choose));
  }
  return words;
}

function valueOf(argument: CommandArgument, random: Prng, choose?: ChooseValue): string[] {
  const { name, type, arguments: parts = [] } = argument;
  if (type === "pure-token") return [];
  if (type === "oneof") return wordsOf(random.pick(parts), random, choose);
  if (type === "block") return parts.flatMap((part) => wordsOf(part, random, choose));
  const chosen = choose?.(argument);
  if (chosen !== undefined) return [chosen];
  if (type === "key") return [random.pick(KEYS)];
  if (random.oneIn(7)) return [random.pick(EDGES)];
  if (type === "integer") return [random.pick(INTEGERS)];
  if (type === "double") return [random.pick(DOUBLES)];
  if (type === "unix-time") return [random.pick(["1", "1800000001", "1800000000050"])];
  return [random.pick(FORMS.find(([names]) => names.test(name))?.[1] ?? TEXTS)];
}
