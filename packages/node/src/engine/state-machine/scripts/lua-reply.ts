/**
 * A `Reply` that builds Lua values directly, without encoding RESP. Scripts use RESP2 until they select RESP3; in RESP2, null becomes false
 * and doubles become strings.
 */
import { addEffort } from "../../commands/effort.ts";
import { formatScore } from "../../resp/double.ts";
import { byteString } from "../../resp/byte-strings.ts";
import type { Reply } from "../../resp/reply.ts";
import { CharacterFinder } from "../../lua/values/character-classes.ts";
import { ENTRY_BYTES, meter } from "../../lua/values/meter.ts";
import { hashString } from "../../lua/values/string-hash.ts";
import { LuaTable } from "../../lua/values/table.ts";
import type { LuaValue } from "../../lua/values/value.ts";
import type { Budget } from "../budget/budget.ts";

const OK_HASH: number = hashString("ok");
const ERR_HASH: number = hashString("err");
/** Redis sets this field, visibly to scripts, on errors that its statistics have already counted. */
const COUNTED = "ignore_error_stats_update";
const COUNTED_HASH: number = hashString(COUNTED);

const NOT_ASCII = new CharacterFinder(/[\u0080-\uFFFF]/);

/** A list, map or set that is still being filled. */
interface Open {
  readonly table: LuaTable;
  readonly kind: "list" | "map" | "set";
  left: number;
  /** The key whose value comes next. */
  key: LuaValue;
}

/** The steps charged for each value in a command's reply. */
const VALUE_STEPS = 8;

export class LuaReply implements Reply {
  protocol: 2 | 3 = 2;
  formatDouble: (value: number) => string = formatScore;
  value: LuaValue = undefined;
  /** Null unless the entire reply is an error. */
  errorText: string | null = null;
  readonly #open: Open[] = [];
  #floorBytes = -Infinity;
  /** What the meter showed when the reply began. */
  #startBytes = 0;
  #budget: Budget | undefined;
  hasOverflowed = false;

  /** Starts a reply that may use `bytesLeft` of the script's memory. The excess is dropped, because a command must not stop halfway. */
  begin(bytesLeft: number, budget?: Budget): void {
    this.value = undefined;
    this.errorText = null;
    this.hasOverflowed = false;
    if (this.#open.length > 0) this.#open.length = 0;
    this.#startBytes = meter.bytesLeft;
    this.#floorBytes = meter.bytesLeft - bytesLeft;
    this.#budget = budget;
  }

  ok(): void {
    if (this.#hasRoom(2)) this.#put(LuaTable.ofField("ok", OK_HASH, "OK"));
  }

  simple(text: string): void {
    if (!this.#hasRoom(text.length)) return;
    this.#put(LuaTable.ofField("ok", OK_HASH, text.replace(/[\r\n]/g, " ")));
  }

  error(text: string): void {
    if (!this.#hasRoom(text.length)) return;
    // The text may quote arguments that consist entirely of line breaks, each of which is replaced below.
    addEffort(text.length * 4);
    // The error replaces a set that the command began before it checked its keys.
    if (this.#open.at(-1)?.left === Infinity) this.#open.length = 0;
    this.#put(errorTable(text.replace(/(?<![\r\n])[\r\n]+$/, "").replace(/[\r\n]/g, " "), true));
    this.errorText = this.#open.length === 0 ? text : null;
  }

  integer(value: number | bigint): void {
    this.#put(Number(value));
  }

  bulk(bytes: Uint8Array): void {
    this.bulkRange(bytes, 0, bytes.length);
  }

  bulkRange(buffer: Uint8Array, start: number, end: number): void {
    if (!this.#hasRoom(end - start)) return;
    this.#put(byteString(buffer, start, end));
  }

  bulkText(text: string): void {
    if (NOT_ASCII.isIn(text)) this.bulk(Buffer.from(text));
    else if (this.#hasRoom(text.length)) this.#put(text);
  }

  nullBulk(): void {
    this.#put(this.protocol === 3 ? undefined : false);
  }

  nullArray(): void {
    this.nullBulk();
  }

  array(length: number): void {
    if (this.hasOverflowed) return;
    const table = new LuaTable();
    this.#put(table);
    this.#enter({ table, kind: "list", left: length, key: 1 });
  }

  map(pairs: number): void {
    if (this.protocol === 2) this.array(2 * pairs);
    else this.#wrapped("map", 2 * pairs);
  }

  set(length: number): void {
    if (this.protocol === 2) this.array(length);
    else this.#wrapped("set", length);
  }

  beginSet(): number {
    this.set(Infinity);
    return this.#open.length;
  }

  endSet(): void {
    this.#open.pop();
  }

  push(length: number): void {
    this.array(length);
  }

  double(value: number): void {
    if (this.protocol === 3) this.#single("double", value);
    else this.decimal(this.formatDouble(value));
  }

  decimal(text: string): void {
    if (this.protocol === 2) this.bulkText(text);
    else this.#single("double", parseDecimal(text));
  }

  boolean(value: boolean): void {
    if (this.protocol === 3) this.#put(value);
    else this.#put(value ? 1 : 0);
  }

  bigNumber(digits: string): void {
    if (this.protocol === 2) this.bulkText(digits);
    else this.#single("big_number", digits);
  }

  verbatim(format: string, text: string | Uint8Array): void {
    const bytes = typeof text === "string" ? Buffer.from(text) : text;
    if (this.protocol === 2) return this.bulk(bytes);
    if (!this.#hasRoom(bytes.length)) return;
    const verbatim = new LuaTable();
    verbatim.set("string", Buffer.from(bytes).toString("latin1"));
    verbatim.set("format", format);
    this.#single("verbatim_string", verbatim);
  }

  #single(field: string, value: LuaValue): void {
    const table = new LuaTable();
    table.set(field, value);
    this.#put(table);
  }

  #wrapped(kind: "map" | "set", length: number): void {
    if (this.hasOverflowed) return;
    const table = new LuaTable();
    this.#single(kind, table);
    this.#enter({ table, kind, left: length, key: undefined });
  }

  #enter(open: Open): void {
    if (open.left > 0) this.#open.push(open);
  }

  /**
   * Deducts a string from the script's meter, and returns false if the reply is now too large. The script is stopped
   * only after the command has ended.
   */
  #hasRoom(bytes: number): boolean {
    if (this.hasOverflowed) return false;
    meter.bytesLeft -= bytes + ENTRY_BYTES;
    meter.stepsLeft -= 1 + (bytes >>> 6);
    if (meter.bytesLeft < this.#floorBytes) this.#overflow();
    return !this.hasOverflowed;
  }

  /** The reply has used up its room. It goes on if the script's garbage makes more. */
  #overflow(): void {
    const budget = this.#budget;
    if (!this.hasOverflowed && budget?.collector) {
      budget.collector.collect();
      this.#floorBytes = this.#startBytes - budget.memoryLeftBytes;
    }
    this.hasOverflowed ||= meter.bytesLeft < this.#floorBytes;
  }

  #put(value: LuaValue): void {
    meter.stepsLeft -= VALUE_STEPS;
    if (meter.budget !== null && meter.bytesLeft < this.#floorBytes) this.#overflow();
    const { length } = this.#open;
    if (length === 0) this.value = value;
    else if (!this.hasOverflowed) this.#fill(this.#open[length - 1], value);
  }

  /** Adds a value to the innermost open list, map or set. */
  #fill(open: Open, value: LuaValue): void {
    const { table, kind, key } = open;
    if (kind === "list") {
      // Only RESP3 has nil elements.
      if (this.protocol === 2) table.append((key as number) - 1, value);
      else table.set(key, value);
      open.key = (key as number) + 1;
    } else if (kind === "set") table.set(value, true);
    else if (key === undefined) open.key = value;
    else {
      table.set(key, value);
      open.key = undefined;
    }
    open.left--;
    if (open.left === 0) this.#open.pop();
  }
}

/** The table that `redis.pcall` returns and `redis.call` raises. `text` begins with its code ("ERR ..."). */
export function errorTable(text: string, isCounted: boolean): LuaTable {
  const table = new LuaTable();
  table.setString("err", ERR_HASH, text);
  if (isCounted) table.setString(COUNTED, COUNTED_HASH, true);
  return table;
}

/** Whether this is a command's error, which the statistics have already counted. */
export function isCountedError(value: LuaValue): boolean {
  return value instanceof LuaTable && value.getString(COUNTED, COUNTED_HASH) === true;
}

function parseDecimal(text: string): number {
  if (text === "nan") return NaN;
  return text.endsWith("inf") ? (text.startsWith("-") ? -Infinity : Infinity) : Number(text);
}
