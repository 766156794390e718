/** Changes to a parsed document. Commands work on their own copy, so an edit that throws halfway leaves the stored text as it was. */
import { JsonError } from "./errors.ts";
import { BYTES_PER_STEP, type Charge } from "./limits.ts";
import type { JsonPath, Segment } from "./path.ts";
import { selectMatches, type Match } from "./select.ts";
import type { JsonObject, JsonValue } from "./value.ts";

type Container = JsonValue[] | JsonObject;
type Keys = Set<Match["key"]>;

const MEMBER_STEPS = 6;
const MEMBER_BYTES = 96;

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
