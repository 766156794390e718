/** Random HyperLogLog requests, on sparse, dense and corrupt values. */
import type { Maker, RequestWords } from "./request-words.ts";

const NEW = "HYLL\x01\x00\x00\x00\x00\x00\x00\x00\x00\x00\x00\x80";

function elements(g: RequestWords): string[] {
  const isMany = g.oneIn(30);
  const first = g.below(3000);
  const count = isMany ? g.below(1500) : g.below(8);
  return Array.from({ length: count }, (_, at) => (g.oneIn(9) ? g.text() : `e:${first + at}`));
}

/** A crafted sparse encoding, which sometimes covers too few or too many registers. */
function madeUpRuns(g: RequestWords): string {
  const runs: string[] = [];
  let left = 16384;
  while (left > 0) {
    const kind = runs.length > 300 ? 2 : g.below(3);
    const most = Math.min(left, [4, 64, 2000][kind]);
    const length = runs.length > 300 ? left : 1 + g.below(most);
    left -= length;
    if (kind === 0) runs.push(String.fromCharCode(0x80 | (g.below(32) << 2) | (length - 1)));
    else if (kind === 1) runs.push(String.fromCharCode(length - 1));
    else runs.push(String.fromCharCode(0x40 | ((length - 1) >> 8), (length - 1) & 0xff));
  }
  const damage = g.below(6);
  if (damage === 0) runs.length = g.below(runs.length);
  if (damage === 1) runs.push(runs[0]);
  return runs.join("");
}

/** A crafted dense encoding, with register values that hashing would not produce. */
function madeUpDense(g: RequestWords): string {
  const byte = String.fromCharCode(g.pick([0, 0xff, 0xf3, 0x41, g.below(256)]));
  return `HYLL\x00${NEW.slice(5)}${byte.repeat(g.oneIn(5) ? 12287 : 12288)}`;
}

export const HYPERLOGLOG_REQUESTS: readonly Maker[] = [
  (g) => ["PFADD", g.key(), ...elements(g)],
  (g) => ["PFADD", g.key(), ...elements(g)],
  (g) => ["PFADD", g.key(), ...elements(g)],
  (g) => ["PFCOUNT", g.key()],
  (g) => ["PFCOUNT", ...g.keys()],
  (g) => ["PFMERGE", g.key(), ...g.keys()],
  (g) => ["GET", g.key()],
  (g) => ["GET", g.key()],
  (g) => ["DEL", ...g.keys()],
  (g) => ["SET", g.key(), NEW + madeUpRuns(g)],
  (g) => ["SET", g.key(), g.oneIn(3) ? madeUpDense(g) : g.text()],
  (g) => ["PFDEBUG", g.word(["ENCODING", "DECODE", "TODENSE", "NONSENSE"]), g.key()],
  // GETREG is rare, because its reply has 16384 elements.
  (g) => ["PFDEBUG", g.oneIn(10) ? "GETREG" : "DECODE", g.key()],
  (g) => ["OBJECT", "ENCODING", g.key()],
  (g) => ["EXPIRE", g.key(), g.moment("seconds", "now")],
];
