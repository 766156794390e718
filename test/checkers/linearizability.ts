/**
 * Checks that the operations on one key have a sequential order in which each takes effect between its start and its
 * end. This is Wing and Gong's search (1993) with Lowe's memoization (2017), as in Porcupine: depth first, visiting
 * each pair of linearized set and state once.
 *
 * Failed operations are omitted. One with an unknown outcome may be placed anywhere after its start, with any output.
 * Placing it last is equivalent to it never happening.
 */
import type { Operation } from "./history.ts";

/** A sequential object. States are compared by their text. */
export interface Model<State, Input, Output> {
  readonly initial: State;
  /** Returns the next state, or null if the output is impossible. A null `output` matches any result. */
  step(state: State, input: Input, output: Output | null): State | null;
  describe(state: State): string;
}

export type Verdict =
  | { readonly kind: "linearizable" }
  /** `operation` is the index of the first operation that could not be linearized, on the deepest path of the search. */
  | { readonly kind: "violation"; readonly operation: number; readonly placed: number }
  /** The search reached `stepsMax`. */
  | { readonly kind: "undecided"; readonly looks: number };

export const STEPS_MAX_DEFAULT = 1_000_000;

/** A call or a return, in a time-ordered linked list from which the search removes and restores pairs. */
class Event {
  previous: Event | null = null;
  next: Event | null = null;
  /** For a call, its return; null for a return. */
  match: Event | null = null;
  readonly at: number;
  constructor(at: number) {
    this.at = at;
  }
}

/** `stepsMax` bounds the total number of steps that the search tries. */
export function checkLinearizable<State, Input, Output>(
  operations: readonly Operation<Input, Output>[],
  model: Model<State, Input, Output>,
  stepsMax: number = STEPS_MAX_DEFAULT,
): Verdict {
  const known = operations.flatMap((operation, at) => (operation.outcome === "fail" ? [] : [at]));
  const head = eventsInOrder(operations, known);
  const done = new Done(operations.length);
  const seen = new Set<string>();
  const path: { readonly call: Event; readonly state: State }[] = [];
  let state = model.initial;
  let looks = 0;
  let furthest = { placed: -1, operation: known[0] ?? 0 };
  let event = head.next;
  while (event !== null) {
    if (event.match !== null) {
      if (++looks > stepsMax) return { kind: "undecided", looks };
      const { input, output, outcome } = operations[event.at];
      const next = model.step(state, input, outcome === "ok" ? output : null);
      if (next !== null && isNew(seen, done, event.at, model.describe(next))) {
        path.push({ call: event, state });
        done.add(event.at);
        state = next;
        takeOut(event);
        event = head.next;
      } else {
        event = event.next;
      }
      continue;
    }
    // This is the return of an operation that is not linearized yet, so backtrack.
    if (path.length > furthest.placed) furthest = { placed: path.length, operation: event.at };
    const last = path.pop();
    if (last === undefined) return { kind: "violation", ...furthest };
    done.remove(last.call.at);
    state = last.state;
    putBack(last.call);
    event = last.call.next;
  }
  return { kind: "linearizable" };
}

function isNew(seen: Set<string>, done: Done, at: number, state: string): boolean {
  const place = `${done.with(at)} ${state}`;
  if (seen.has(place)) return false;
  seen.add(place);
  return true;
}

function eventsInOrder(
  operations: readonly Operation<unknown, unknown>[],
  known: readonly number[],
): Event {
  const moments = known.flatMap((at) => {
    const { startMs, endMs, outcome } = operations[at];
    const call = new Event(at);
    const end = new Event(at);
    call.match = end;
    return [
      { atMs: startMs, isEnd: false, event: call },
      { atMs: outcome === "ok" ? endMs : Infinity, isEnd: true, event: end },
    ];
  });
  // At equal times, calls come first, which makes them concurrent with the operations that return then.
  moments.sort((left, right) =>
    left.atMs === right.atMs ? Number(left.isEnd) - Number(right.isEnd) : left.atMs - right.atMs,
  );
  const head = new Event(-1);
  let last = head;
  for (const { event } of moments) {
    last.next = event;
    event.previous = last;
    last = event;
  }
  return head;
}

function takeOut(call: Event): void {
  for (const event of [call, call.match!]) {
    event.previous!.next = event.next;
    if (event.next !== null) event.next.previous = event.previous;
  }
}

function putBack(call: Event): void {
  for (const event of [call.match!, call]) {
    event.previous!.next = event;
    if (event.next !== null) event.next.previous = event;
  }
}

/** The set of linearized operations, as a bitset. */
class Done {
  readonly #bits: Uint32Array;

  constructor(count: number) {
    this.#bits = new Uint32Array((count >>> 5) + 1);
  }

  add(at: number): void {
    this.#bits[at >>> 5] |= 1 << (at & 31);
  }

  remove(at: number): void {
    this.#bits[at >>> 5] &= ~(1 << (at & 31));
  }

  /** A cache key for the set with `at` added. Leading full words are only counted. */
  with(at: number): string {
    this.add(at);
    let full = 0;
    while (full < this.#bits.length && this.#bits[full] === 0xffffffff) full++;
    let end = this.#bits.length;
    while (end > full && this.#bits[end - 1] === 0) end--;
    const text = `${full}:${this.#bits.subarray(full, end).join(",")}`;
    this.remove(at);
    return text;
  }
}
