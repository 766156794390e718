/** Evaluates paths. Every value that is visited is charged, because `..` and filters can multiply the work. */
import { BYTES_PER_STEP, type Charge } from "./limits.ts";
import type { Filter, JsonPath, Operator, Segment, Term } from "./path.ts";
import { Regex } from "./regex.ts";
import { compareNumbers, isEqual, isNumber, type JsonObject, type JsonValue } from "./value.ts";

/** A value and its position in the document. */
export interface Match {
  readonly value: JsonValue;
  /** The array or object that holds it; null for the root. */
  readonly parent: Match | null;
  /** Its index or member name in the parent. */
  readonly key: number | string;
}

const MATCH_BYTES = 64;

/** @throws JsonError for an invalid regular expression */
export function selectMatches(
  segments: readonly Segment[],
  root: JsonValue,
  charge: Charge,
): Match[] {
  return new Selection(root, charge).select(segments, root, MATCH_BYTES);
}

export function selectValues(path: JsonPath, root: JsonValue, charge: Charge): JsonValue[] {
  return selectMatches(path.segments, root, charge).map(({ value }) => value);
}

type Visit = (match: Match) => void;

class Selection {
  readonly #root: JsonValue;
  readonly #charge: Charge;
  /** The most recent pattern of each `=~`. */
  #regexes: Map<Term, Regex> | null = null;

  constructor(root: JsonValue, charge: Charge) {
    this.#root = root;
    this.#charge = charge;
  }

  /** `matchBytes` is charged for the first match of each segment. Within a filter, that match is garbage at once. */
  select(segments: readonly Segment[], start: JsonValue, matchBytes: number): Match[] {
    let matches: Match[] = [{ value: start, parent: null, key: 0 }];
    for (const segment of segments) {
      const found: Match[] = [];
      const add: Visit = (match) => {
        this.#charge(2, found.length === 0 ? matchBytes : MATCH_BYTES);
        found.push(match);
      };
      this.#charge(1 + matches.length);
      for (const match of matches) this.#apply(segment, match, add);
      matches = found;
      if (matches.length === 0) break;
    }
    return matches;
  }

  #apply(segment: Segment, parent: Match, add: Visit): void {
    const { value } = parent;
    switch (segment.kind) {
      case "names":
        if (!(value instanceof Map)) return;
        for (const key of segment.names) {
          this.#charge(1 + key.length / BYTES_PER_STEP);
          const member = value.get(key);
          if (member !== undefined) add({ value: member, parent, key });
        }
        return;
      case "indexes":
        if (!Array.isArray(value)) return;
        this.#charge(segment.indexes.length);
        for (const index of segment.indexes) {
          const key = index < 0 ? value.length + index : index;
          if (key >= 0 && key < value.length) add({ value: value[key], parent, key });
        }
        return;
      case "slice": {
        if (!Array.isArray(value)) return;
        const end = clampIndex(segment.end, value.length);
        for (let key = clampIndex(segment.start, value.length); key < end; key += segment.step) {
          add({ value: value[key], parent, key });
        }
        return;
      }
      case "children":
        return visitChildren(parent, add);
      case "descendants":
        this.#charge(1);
        if (!isContainer(value)) return;
        add(parent);
        return visitChildren(parent, (child) => this.#apply(segment, child, add));
      case "filter": {
        const test: Visit = (match) => {
          if (this.#holds(segment.filter, match.value)) add(match);
        };
        // Unlike RFC 9535, RedisJSON tests a scalar itself.
        return isContainer(value) ? visitChildren(parent, test) : test(parent);
      }
    }
  }

  #holds(filter: Filter, current: JsonValue): boolean {
    this.#charge(3);
    if ("operands" in filter) {
      const holds = (operand: Filter): boolean => this.#holds(operand, current);
      return filter.kind === "and" ? filter.operands.every(holds) : filter.operands.some(holds);
    }
    if (filter.kind === "not") return !this.#holds(filter.operand, current);
    if (filter.kind === "exists") return this.#valuesOf(filter.term, current).length > 0;
    const left = this.#valuesOf(filter.left, current);
    const right = this.#valuesOf(filter.right, current);
    if (left.length !== 1 || right.length !== 1) return filter.kind === "!=";
    return this.#compare(filter.kind, left[0].value, right[0].value, filter.right);
  }

  #valuesOf(term: Term, current: JsonValue): readonly { readonly value: JsonValue }[] {
    if (term.kind === "literal") return [term];
    return this.select(term.segments, term.kind === "@" ? current : this.#root, 0);
  }

  #compare(operator: Operator, left: JsonValue, right: JsonValue, rightTerm: Term): boolean {
    if (operator === "==" || operator === "!=") {
      return isEqual(left, right, false, this.#charge) === (operator === "==");
    }
    let order = NaN;
    if (typeof left === "string" && typeof right === "string") {
      this.#charge(right.length / BYTES_PER_STEP);
      if (operator === "=~") return this.#regexOf(rightTerm, right).test(left, this.#charge);
      order = left < right ? -1 : Number(left > right);
    } else if (isNumber(left) && isNumber(right)) {
      order = compareNumbers(left, right);
    } else if (typeof left === "boolean" && typeof right === "boolean") {
      order = Number(left) - Number(right);
    } else if (left === null && right === null) {
      order = 0;
    }
    if (operator === "<" || operator === ">") return operator === "<" ? order < 0 : order > 0;
    return operator === "<=" ? order <= 0 : operator === ">=" && order >= 0;
  }

  #regexOf(term: Term, source: string): Regex {
    this.#regexes ??= new Map();
    let regex = this.#regexes.get(term);
    if (regex?.source !== source) {
      regex = new Regex(source, this.#charge);
      this.#regexes.set(term, regex);
    }
    return regex;
  }
}

/** A negative index counts from the end. The result is between 0 and `length`. */
export function clampIndex(index: number, length: number): number {
  return index < 0 ? Math.max(length + index, 0) : Math.min(index, length);
}

function isContainer(value: JsonValue): value is JsonValue[] | JsonObject {
  return Array.isArray(value) || value instanceof Map;
}

function visitChildren(parent: Match, visit: Visit): void {
  const container = parent.value;
  if (isContainer(container)) {
    container.forEach((value: JsonValue, key: number | string) => visit({ value, parent, key }));
  }
}
