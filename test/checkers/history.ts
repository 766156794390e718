/**
 * The history format of all checkers, for simulations and real processes alike. Times are in ms, on one clock that all
 * clients share (virtual time, or one machine's monotonic clock).
 *
 *   ok       the operation took effect between its start and its end
 *   fail     it did not take effect and never will
 *   unknown  it may take effect at any time after its start, or never; its end is Infinity
 *
 * Two operations are ordered only if one ended strictly before the other began. Otherwise they are concurrent.
 */
export type Outcome = "ok" | "fail" | "unknown";

interface Timed {
  readonly client: number;
  /** Numbers the client's connections. Session guarantees hold per connection. */
  readonly connection: number;
  readonly startMs: number;
  readonly endMs: number;
  readonly outcome: Outcome;
}

/** One operation on one key. `output` is null unless the outcome is ok. */
export interface Operation<Input, Output> extends Timed {
  readonly key: string;
  readonly input: Input;
  readonly output: Output | null;
}

/** One step of a transaction on lists. Elements are unique per key. */
export type ListStep =
  | { readonly kind: "append"; readonly key: string; readonly element: string }
  | {
      readonly kind: "read";
      readonly key: string;
      /** The whole list; null when the transaction is not ok. */
      readonly elements: readonly string[] | null;
    };

/** Steps that take effect together; a single command is a transaction of one step. */
export interface ListTransaction extends Timed {
  readonly steps: readonly ListStep[];
}

export function isBefore(left: Pick<Timed, "endMs">, right: Pick<Timed, "startMs">): boolean {
  return left.endMs < right.startMs;
}

export function groupByKey<Each extends { readonly key: string }>(
  operations: readonly Each[],
): Map<string, Each[]> {
  const groups = new Map<string, Each[]>();
  for (const operation of operations) {
    const group = groups.get(operation.key);
    if (group === undefined) groups.set(operation.key, [operation]);
    else group.push(operation);
  }
  return groups;
}
