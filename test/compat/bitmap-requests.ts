/** Random bitmap requests. The strings are short, so that offsets often reach their ends. */
import type { Maker, RequestWords } from "./request-words.ts";

const WIDTHS = [1, 3, 7, 8, 9, 16, 31, 32, 33, 47, 48, 49, 53, 54, 62, 63, 64];
const BAD_TYPES = ["u64", "i65", "u0", "i0", "u-1", "8", "u", "i08", "", "U8", "s8", "u8 "];
/** The last offset overflows to 0 when multiplied by 8 in 64 bits. */
const BAD_OFFSETS = ["-1", "4294967296", "", "x", "1.5", "#", "#-1", "##1", "#2305843009213693952"];

/** Offsets are small, so that no string becomes large. */
function bitOffset(g: RequestWords): string {
  return g.oneIn(12) ? g.pick(BAD_OFFSETS) : String(g.below(300));
}

function bit(g: RequestWords): string {
  return g.oneIn(15) ? g.integer() : String(g.below(2));
}

function fieldPlace(g: RequestWords): string[] {
  const type = g.oneIn(25)
    ? g.pick(BAD_TYPES)
    : `${g.pick(["u", "i"])}${g.oneIn(3) ? 1 + g.below(63) : g.pick(WIDTHS)}`;
  const isCounted = g.oneIn(3);
  return [type, isCounted ? `#${g.below(9)}` : bitOffset(g)];
}

function fieldOperation(g: RequestWords): string[] {
  switch (g.below(8)) {
    case 0:
    case 1:
      return [g.word(["GET"]), ...fieldPlace(g)];
    case 2:
      return [g.word(["OVERFLOW"]), g.word(["WRAP", "SAT", "SAT", "FAIL", "FAIL", "NONSENSE"])];
    case 3:
    case 4:
      return [g.word(["SET"]), ...fieldPlace(g), g.integer()];
    default:
      return [g.word(["INCRBY"]), ...fieldPlace(g), g.integer()];
  }
}

function fieldOperations(g: RequestWords): string[] {
  return Array.from({ length: g.below(6) }, () => fieldOperation(g)).flat();
}

/** A start, end and unit, or a prefix of them. */
function span(g: RequestWords): string[] {
  const unit = g.word(["BIT", "BIT", "BYTE", "NONSENSE"]);
  const position = (): string => (g.oneIn(10) ? g.integer() : String(g.below(400) - 200));
  return [position(), position(), unit].slice(0, g.below(4));
}

/** A mostly uniform string that is long enough for the word-at-a-time code. */
function longText(g: RequestWords): string {
  const filler = g.pick(["\x00", "\xff"]);
  const text = filler.repeat(g.below(900));
  return g.oneIn(2) ? text : text + g.text() + filler.repeat(g.below(9));
}

export const BITMAP_REQUESTS: readonly Maker[] = [
  (g) => ["SET", g.key(), g.text()],
  (g) => ["SET", g.key(), longText(g)],
  (g) => ["GET", g.key()],
  (g) => ["DEL", g.key()],
  (g) => ["SETBIT", g.key(), bitOffset(g), bit(g)],
  (g) => ["SETBIT", g.key(), bitOffset(g), bit(g)],
  (g) => ["GETBIT", g.key(), bitOffset(g)],
  (g) => ["BITCOUNT", g.key(), ...span(g)],
  (g) => ["BITCOUNT", g.key(), ...span(g)],
  (g) => ["BITPOS", g.key(), bit(g), ...span(g)],
  (g) => ["BITPOS", g.key(), bit(g), ...span(g)],
  (g) => ["BITOP", g.word(["AND", "OR", "XOR", "NOT", "NOR"]), g.key(), ...g.keys()],
  (g) => ["BITOP", g.word(["AND", "OR", "XOR", "NOT"]), g.key(), g.key()],
  (g) => ["BITFIELD", g.key(), ...fieldOperations(g)],
  (g) => ["BITFIELD", g.key(), ...fieldOperations(g)],
  (g) => ["BITFIELD", g.key(), ...fieldOperation(g)],
  (g) => ["BITFIELD_RO", g.key(), g.word(["GET"]), ...fieldPlace(g)],
  (g) => ["BITFIELD_RO", g.key(), ...fieldOperations(g)],
  (g) => ["COMMAND", "GETKEYSANDFLAGS", "BITFIELD", g.key(), ...fieldOperations(g)],
];
