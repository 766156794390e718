/** The values and rows of a pipeline. */
import { formatGeneral, parseNumber } from "../../../engine/lua/numbers/number-text.ts";
import { formatDouble } from "../../../engine/resp/double.ts";
import { SearchError } from "../../../engine/search/argument-reader.ts";

/** The significant digits of a number with a fraction, as in Redis. */
const DIGITS = 12;
/** The approximate heap size of a value, without its text. */
export const VALUE_BYTES = 32;

/** A string is a byte string. A number is never -0, because the encoding between shards would lose the sign. */
export type Value = null | number | string | readonly Value[];

export interface Row {
  /**
   * Gives the order of rows, and breaks ties when sorting. It is the document's key, or a sequence number once the rows
   * have been reordered.
   */
  readonly position: string | number;
  /**
   * The key of the row's document, while values that only the reply needs may still have to be loaded from it on this
   * node; otherwise null.
   */
  readonly key: string | null;
  /** Indexed by slot, the position that the plan assigns to a property. Undefined means that the property is missing. */
  readonly values: (Value | undefined)[];
}

export function isList(value: Value | undefined): value is readonly Value[] {
  return Array.isArray(value);
}

/** The elements of a list, or else the value alone. */
export function elementsOf(value: Value): readonly Value[] {
  return isList(value) ? value : [value];
}

/** Returns undefined unless the value is a number or its text. */
export function numberIn(value: Value | undefined): number | undefined {
  if (typeof value === "number") return value;
  const number = typeof value === "string" ? parseNumber(value) : undefined;
  return number === 0 ? 0 : number;
}

export function numberText(number: number): string {
  if (Number.isSafeInteger(number)) return String(number);
  if (!Number.isFinite(number)) return formatDouble(number);
  if (Number.isInteger(number) && Math.abs(number) < 2 ** 63) return String(BigInt(number));
  return formatGeneral(number, DIGITS, false);
}

export function bytesOf(value: Value | undefined): number {
  if (typeof value === "string") return VALUE_BYTES + value.length;
  return isList(value) ? bytesOfAll(value) : VALUE_BYTES;
}

export function bytesOfAll(values: readonly (Value | undefined)[]): number {
  let bytes = VALUE_BYTES;
  for (const value of values) bytes += bytesOf(value);
  return bytes;
}

/** A total order: null, NaN, other numbers, strings, lists. */
export function compareValues(one: Value, other: Value): number {
  if (one === other) return 0;
  const difference = kindOf(one) - kindOf(other);
  if (difference !== 0 || Number.isNaN(one)) return difference;
  if (!isList(one) || !isList(other)) return (one as string) < (other as string) ? -1 : 1;
  for (let at = 0; at < one.length && at < other.length; at++) {
    const order = compareValues(one[at], other[at]);
    if (order !== 0) return order;
  }
  return one.length - other.length;
}

/** Missing values come last in both directions. */
export function compareSortValues(
  one: Value | undefined,
  other: Value | undefined,
  isDescending: boolean,
): number {
  if (one === undefined || other === undefined) {
    return Number(one === undefined) - Number(other === undefined);
  }
  return isDescending ? compareValues(other, one) : compareValues(one, other);
}

function kindOf(value: Value): number {
  if (typeof value === "number") return Number.isNaN(value) ? 1 : 2;
  if (value === null) return 0;
  return typeof value === "string" ? 3 : 4;
}

export function isValue(value: unknown): value is Value {
  if (Array.isArray(value)) return value.every(isValue);
  return value === null || typeof value === "number" || typeof value === "string";
}

/** Encodes a row for another shard. Each value is wrapped in a list, which is empty if the value is missing. */
export function savedRow({ position, values }: Row): Value {
  return [position, Array.from(values, (value) => (value === undefined ? [] : [value]))];
}

/** @throws SearchError */
export function restoredRow(saved: Value): Row {
  const [position, values] = sentList(saved);
  return {
    position: typeof position === "string" ? position : sentNumber(position),
    key: null,
    values: sentList(values).map((value) => sentList(value).at(0)),
  };
}

/** Checks a part of a shard's reply. @throws SearchError */
export function sentList(value: Value | undefined): readonly Value[] {
  return isList(value) ? value : malformed();
}

/** Checks a part of a shard's reply. @throws SearchError */
export function sentNumber(value: Value | undefined): number {
  return typeof value === "number" ? value : malformed();
}

export function malformed(): never {
  throw new SearchError("ERR a shard's reply is malformed");
}
