/** Requests of the list family. Lists become long enough to need pages, and short enough to be emptied. */
import type { Maker, RequestWords } from "./request-words.ts";

const SIDES = ["LEFT", "RIGHT"];
const ENDS = ["L", "R"];
const ELEMENTS = [
  "a",
  "b",
  "c",
  "1",
  "2",
  "007",
  "-1.5",
  "2024-01-01",
  "1234567890",
  "",
  "\x00\xff",
];
/** Many elements share a prefix, which a list stores only once. */
const JOBS = 40;
/** Longer than a page, and than a packed list. */
const LONG = [600, 2500];

function element(g: RequestWords): string {
  if (g.oneIn(30)) return "x".repeat(g.pick(LONG));
  if (g.oneIn(3)) return `job:${g.below(JOBS)}`;
  return g.oneIn(8) ? g.text() : g.pick(ELEMENTS);
}

function elements(g: RequestWords, most: number): string[] {
  return g.several(most, () => element(g));
}

/** An index that is usually in range. */
function position(g: RequestWords): string {
  return g.oneIn(12) ? g.integer() : String(g.below(40) - 15);
}

/** Keeps an index within 32 bits, because Redis truncates the index of LSET and would overwrite the wrong element. */
function within32Bits(index: string): string {
  return Math.abs(Number(index)) >= 2 ** 31 ? "1000000" : index;
}

function count(g: RequestWords): string {
  return g.oneIn(12) ? g.integer() : String(g.below(8));
}

function lposOptions(g: RequestWords): string[] {
  const options: string[] = [];
  while (g.oneIn(2)) {
    options.push(g.word(["RANK", "COUNT", "MAXLEN"]));
    if (!g.oneIn(20)) options.push(g.oneIn(3) ? position(g) : count(g));
  }
  return options;
}

export const LIST_REQUESTS: readonly Maker[] = [
  (g) => [`${g.pick(ENDS)}PUSH`, g.key(), ...elements(g, 6)],
  (g) => [`${g.pick(ENDS)}PUSH`, g.key(), ...elements(g, 6)],
  (g) => [`${g.pick(ENDS)}PUSH`, g.key(), ...elements(g, g.oneIn(8) ? 900 : 30)],
  (g) => [`${g.pick(ENDS)}PUSHX`, g.key(), ...elements(g, 3)],
  (g) => [`${g.pick(ENDS)}POP`, g.key()],
  (g) => [`${g.pick(ENDS)}POP`, g.key(), count(g)],
  (g) => ["LLEN", g.key()],
  (g) => ["LINDEX", g.key(), position(g)],
  (g) => ["LRANGE", g.key(), position(g), position(g)],
  (g) => ["LRANGE", g.key(), "0", "-1"],
  (g) => ["LSET", g.key(), within32Bits(position(g)), element(g)],
  (g) => ["LINSERT", g.key(), g.word(["BEFORE", "AFTER", "BESIDE"]), element(g), element(g)],
  (g) => ["LINSERT", g.key(), g.word(["BEFORE", "AFTER"]), element(g), element(g)],
  (g) => ["LREM", g.key(), String(g.below(7) - 3), element(g)],
  (g) => ["LREM", g.key(), position(g), element(g)],
  (g) => ["LTRIM", g.key(), String(g.below(3)), String(-1 - g.below(3))],
  (g) => (g.oneIn(3) ? ["LTRIM", g.key(), position(g), position(g)] : ["LLEN", g.key()]),
  (g) => ["LPOS", g.key(), element(g), ...lposOptions(g)],
  (g) => ["LMOVE", g.key(), g.key(), g.word(SIDES), g.word(SIDES)],
  (g) => ["RPOPLPUSH", g.key(), g.key()],
  (g) => {
    const keys = g.keys();
    const numkeys = g.oneIn(15) ? g.integer() : String(keys.length);
    const counted = g.oneIn(2) ? [g.word(["COUNT"]), count(g)] : [];
    return ["LMPOP", numkeys, ...keys, g.word([...SIDES, ...SIDES, "UP"]), ...counted];
  },
  (g) => ["OBJECT", "ENCODING", g.key()],
  (g) => (g.oneIn(3) ? [g.word(["RENAME", "COPY"]), g.key(), g.key()] : ["TYPE", g.key()]),
  (g) => (g.oneIn(4) ? ["SET", g.key(), "v"] : ["EXISTS", g.key()]),
  (g) => (g.oneIn(4) ? ["DEL", g.key()] : ["LLEN", g.key()]),
];
