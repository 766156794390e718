/** Sequential models for the linearizability checker. */
import type { Operation } from "./history.ts";
import type { Model } from "./linearizability.ts";

export type RegisterInput =
  | { readonly kind: "set"; readonly value: string }
  | { readonly kind: "get" }
  /** Sets the value only if it equals `expected`. The output says whether it did. */
  | { readonly kind: "compareAndSet"; readonly expected: string | null; readonly value: string };

/** Nothing for a set, the value for a get, and "1" or "0" for a compare-and-set. */
export type RegisterOutput = { readonly value: string | null };

/** The state is "-" before the first set, and then "=" followed by the value. */
export const REGISTER: Model<string, RegisterInput, RegisterOutput> = {
  initial: "-",
  step: (state, input, output) => {
    if (input.kind === "set") return registerState(input.value);
    if (input.kind === "get")
      return output === null || registerState(output.value) === state ? state : null;
    const does = state === registerState(input.expected);
    if (output !== null && output.value !== (does ? "1" : "0")) return null;
    return does ? registerState(input.value) : state;
  },
  describe: (state) => state,
};

function registerState(value: string | null): string {
  return value === null ? "-" : `=${value}`;
}

/** An append-only list that is read as a whole. */
export type AppendInput =
  | { readonly kind: "append"; readonly element: string }
  | { readonly kind: "read" };

/** An append returns the new length, if it is known. A read returns all elements. */
export type AppendOutput = { readonly elements: readonly string[] } | { readonly length: number };

/** The state is the list's length. Its elements come from the longest read (`appendModel`). */
export type AppendModel = Model<number, AppendInput, AppendOutput>;

/**
 * A list whose order is known from the longest read. An element that is not in `order` comes after all reads. Without `order`, the
 * search would try every order of concurrent appends.
 */
export function appendModel(order: readonly string[]): AppendModel {
  const positions = new Map(order.map((element, position) => [element, position]));
  return {
    initial: 0,
    step: (length, input, output) => {
      if (input.kind === "append") {
        const position = positions.get(input.element);
        const isNext = position === undefined ? length >= order.length : position === length;
        if (!isNext) return null;
        const isAnswer = output === null || !("length" in output) || output.length === length + 1;
        return isAnswer ? length + 1 : null;
      }
      if (output === null || !("elements" in output)) return length;
      if (output.elements.length !== length) return null;
      return output.elements.every((element, at) => order[at] === element) ? length : null;
    },
    describe: String,
  };
}

/**
 * Omits appends with an unknown outcome that no read shows. They can always be placed last, and each would double the
 * search.
 */
export function withoutUnseenAppends(
  operations: readonly Operation<AppendInput, AppendOutput>[],
  order: readonly string[],
): Operation<AppendInput, AppendOutput>[] {
  const seen = new Set(order);
  return operations.filter(({ input, outcome }) => {
    return outcome === "ok" || (input.kind === "append" && seen.has(input.element));
  });
}

export function longestRead(
  operations: readonly Operation<AppendInput, AppendOutput>[],
): readonly string[] {
  let longest: readonly string[] = [];
  for (const { output, outcome } of operations) {
    if (outcome !== "ok" || output === null || !("elements" in output)) continue;
    if (output.elements.length > longest.length) longest = output.elements;
  }
  return longest;
}
