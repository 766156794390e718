/** Random SORT requests, with small collections and the keys that their elements refer to. */
import type { Maker, RequestWords } from "./request-words.ts";

const ELEMENTS = ["1", "2", "3", "10", "-1.5", "0x10", "1e2", " 7", "inf"];
const WORDS = ["a", "b", "B", "", "\x01", "ab"];
const PATTERNS = ["w_*", "w_*", "h_*->f", "h_*->none", "nosort", "#", "*", "w_*->", "none_*"];

const element = (g: RequestWords): string => g.pick(g.oneIn(6) ? WORDS : ELEMENTS);
const elements = (g: RequestWords): string[] => g.several(5, () => element(g));

/** `explained.ts` recognizes the set by its key name. */
const source = (g: RequestWords): string =>
  g.pick(["list", "list", "set", "set", "sorted", "sorted", "out", "none", "w_1"]);

function options(g: RequestWords): string[] {
  const by = g.oneIn(2) ? [g.word(["BY"]), g.pick(PATTERNS)] : [];
  const alphabetic = g.oneIn(2) ? [g.word(["ALPHA"])] : [];
  // Equal or missing sort keys leave the order unspecified.
  const isOpen = by.length > 0 && alphabetic.length > 0;
  const isPart = !isOpen && g.oneIn(3);
  const limit = isPart ? [g.word(["LIMIT"]), String(g.below(8) - 2), String(g.below(8) - 2)] : [];
  const get = g.oneIn(3) ? g.several(3, () => [g.word(["GET"]), g.pick(PATTERNS)]).flat() : [];
  const order = g.oneIn(2) ? [g.word(["ASC", "DESC"])] : [];
  return [...by, ...alphabetic, ...limit, ...get, ...order];
}

const wrong = (g: RequestWords): string[] =>
  g.oneIn(30) ? [g.pick(["UP", "LIMIT", "GET", "STORE", "BY"])] : [];

/** STORE uses only options with a defined order, so that the stored lists stay equal. */
function storing(g: RequestWords): string[] {
  const by = g.oneIn(2) ? ["BY", g.pick(["w_*", "h_*->f", "nosort"])] : ["ALPHA"];
  const get = g.oneIn(2) ? ["GET", g.pick(PATTERNS)] : [];
  return [...by, ...get, "STORE", g.pick(["out", "out", "list", "w_1"])];
}

export const SORT_REQUESTS: readonly Maker[] = [
  (g) => ["RPUSH", "list", ...elements(g)],
  (g) => ["SADD", "set", ...elements(g)],
  (g) => ["ZADD", "sorted", ...elements(g).flatMap((member) => [String(g.below(5)), member])],
  (g) => ["SET", `w_${element(g)}`, element(g)],
  (g) => ["SET", `w_${element(g)}`, element(g)],
  (g) => ["HSET", `h_${element(g)}`, "f", element(g)],
  (g) => ["DEL", g.pick(["list", "set", "sorted", "w_1", "w_2"])],
  () => ["LRANGE", "out", "0", "-1"],
  (g) => ["SORT", source(g), ...options(g), ...wrong(g)],
  (g) => ["SORT", source(g), ...options(g), ...wrong(g)],
  (g) => ["SORT", source(g), ...options(g), ...wrong(g)],
  (g) => ["SORT_RO", source(g), ...options(g), ...wrong(g)],
  (g) => ["SORT", source(g), ...storing(g)],
  (g) => ["COMMAND", "GETKEYS", "SORT", "list", ...options(g), "STORE", "out"],
];
