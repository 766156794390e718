/** Evaluates paths, and edits their matches. Every value that is visited is charged, because `..` and filters can multiply the work. */
import { BYTES_PER_STEP, JsonError, type Charge } from "./limits.ts";
import type { Filter, JsonPath, Operator, Segment, Term } from "./path.ts";
import { Regex } from "./regex.ts";
import { compareNumbers, isEqual, isNumber, type JsonObject, type JsonValue } from "./value.ts";

type Container = JsonValue[] | JsonObject;
type Keys = Set<Match["key"]>;

const MEMBER_STEPS = 6;
const MEMBER_BYTES = 96;

/** Changes to a parsed document. Commands work on their own copy, so an edit that throws halfway leaves the stored text as it was. */
export class Editor {
  root: JsonValue;
  isChanged = false;
  /** `root` is the value to which this many segments of the command's path lead. */
  readonly depth: number;
  readonly #charge: Charge;

  constructor(root: JsonValue, charge: Charge, depth = 0) {
    this.depth = depth;
    this.root = root;
    this.#charge = charge;
  }

  select({ segments }: Pick<JsonPath, "segments">): Match[] {
    return selectMatches(segments.slice(this.depth), this.root, this.#charge);
  }

  /** The current value at the match's position. A path can match the same position twice. */
  current({ parent, key }: Match): JsonValue {
    const container = parent?.value;
    if (Array.isArray(container)) return container[key as number];
    return container instanceof Map ? (container.get(key as string) ?? null) : this.root;
  }

  replace({ parent, key }: Omit<Match, "value">, value: JsonValue): void {
    const container = parent?.value;
    if (Array.isArray(container)) container[key as number] = value;
    else if (container instanceof Map) this.#setMember(container, key as string, value);
    else this.root = value;
    this.isChanged = true;
  }

  /** For a path without matches: adds the member that its last segment names, if the rest leads to an object. */
  add({ segments }: JsonPath, value: JsonValue): void {
    if (!segments.every(isStatic)) throw new JsonError("wrong static path");
    const last = segments.at(-1);
    if (last?.kind !== "names") throw new JsonError("array index out of range");
    const parent = this.select({ segments: segments.slice(0, -1) }).at(0);
    if (parent?.value instanceof Map) this.replace({ parent, key: last.names[0] }, value);
  }

  /** Applies a merge patch (RFC 7396) to each match, inner ones first. */
  merge(matches: readonly Match[], patch: JsonValue): void {
    for (const match of matches.toReversed()) this.replace(match, this.#merged(match.value, patch));
  }

  /** The root is never removed. Returns the number of removed values, not counting those inside another. */
  remove(matches: readonly Match[]): number {
    const outermost = this.outermost(matches.filter(({ parent }) => parent !== null));
    for (const [container, keys] of this.#byContainer(outermost)) {
      if (container instanceof Map) {
        for (const key of keys) container.delete(key as string);
      } else {
        this.#charge(container.length);
        let kept = 0;
        for (let index = 0; index < container.length; index++) {
          if (!keys.has(index)) container[kept++] = container[index];
        }
        container.length = kept;
      }
      this.isChanged = true;
    }
    return outermost.length;
  }

  /** Leaves out repeated matches and those that are inside another match. */
  outermost(matches: readonly Match[]): Match[] {
    const positions = this.#byContainer(matches);
    const keysAround = ({ parent }: Match): Keys | undefined =>
      positions.get(parent?.value as Container);
    const outer = matches.filter((match) => {
      for (let above = match.parent; above !== null; above = above.parent) {
        this.#charge(2);
        if (keysAround(above)?.has(above.key) === true) return false;
      }
      return true;
    });
    return outer.filter((match) => keysAround(match)?.delete(match.key) ?? true);
  }

  #byContainer(matches: readonly Match[]): Map<Container, Keys> {
    const positions = new Map<Container, Keys>();
    for (const { parent, key } of matches) {
      if (parent === null) continue;
      const container = parent.value as Container;
      const keys = positions.get(container) ?? new Set();
      this.#charge(2 * MEMBER_STEPS, (keys.size === 0 ? 3 : 1) * MEMBER_BYTES);
      positions.set(container, keys.add(key));
    }
    return positions;
  }

  #merged(target: JsonValue | undefined, patch: JsonValue): JsonValue {
    if (!(patch instanceof Map)) return patch;
    this.#charge(MEMBER_STEPS + patch.size, target instanceof Map ? 0 : 3 * MEMBER_BYTES);
    const members: JsonObject = target instanceof Map ? target : new Map();
    for (const [name, value] of patch) {
      if (value !== null) {
        this.#setMember(members, name, this.#merged(members.get(name), value));
      } else {
        this.#charge(name.length / BYTES_PER_STEP);
        members.delete(name);
      }
    }
    return members;
  }

  #setMember(members: JsonObject, name: string, value: JsonValue): void {
    this.#charge(MEMBER_STEPS + name.length / BYTES_PER_STEP, MEMBER_BYTES);
    members.set(name, value);
  }
}

function isStatic(segment: Segment): boolean {
  if (segment.kind === "names") return segment.names.length === 1;
  return segment.kind === "indexes" && segment.indexes.length === 1;
}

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
function selectMatches(segments: readonly Segment[], root: JsonValue, charge: Charge): Match[] {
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
