/** Checks a counter: each increment takes effect exactly once if it is acknowledged, and at most once otherwise. */
import type { Operation } from "./history.ts";

export type CounterInput = { readonly kind: "increment" } | { readonly kind: "read" };

export interface CounterOutput {
  readonly value: number;
}

type CounterOperation = Operation<CounterInput, CounterOutput>;

/** Returns one sentence per violation. All operations must be on one counter, and reads must be linearizable. */
export function checkCounter(
  operations: readonly CounterOperation[],
  finalValue: number | null,
): string[] {
  const problems: string[] = [];
  const increments = operations.filter(({ input }) => input.kind === "increment");
  const answered = increments.filter(({ outcome }) => outcome === "ok");
  const unknown = increments.filter(({ outcome }) => outcome === "unknown");
  checkRepliesDiffer(answered, problems);
  for (const operation of operations) {
    if (operation.outcome === "ok") checkBounds(operation, { answered, unknown }, problems);
  }
  checkMonotonic(operations, problems);
  const most = answered.length + unknown.length;
  if (finalValue !== null && (finalValue < answered.length || finalValue > most)) {
    problems.push(
      `the counter ends at ${finalValue}: ${answered.length} increments were acknowledged, ${unknown.length} may have happened`,
    );
  }
  return problems;
}

/** Two increments with the same reply mean that one was lost. */
function checkRepliesDiffer(answered: readonly CounterOperation[], problems: string[]): void {
  const values = new Set<number>();
  for (const { output } of answered) {
    const { value } = output!;
    if (values.has(value)) problems.push(`two increments returned ${value}`);
    values.add(value);
  }
}

/** A value is at least the increments acknowledged before the operation began, and at most those begun before it ended. */
function checkBounds(
  operation: CounterOperation,
  increments: {
    readonly answered: readonly CounterOperation[];
    readonly unknown: readonly CounterOperation[];
  },
  problems: string[],
): void {
  const { value } = operation.output!;
  const own = operation.input.kind === "increment" ? 1 : 0;
  const others = increments.answered.filter((increment) => increment !== operation);
  const least = own + others.filter(({ endMs }) => endMs < operation.startMs).length;
  const most =
    own +
    [...others, ...increments.unknown].filter(({ startMs }) => startMs <= operation.endMs).length;
  if (value < least)
    problems.push(
      `${operation.input.kind} returned ${value}, but ${least} increments had been acknowledged`,
    );
  if (value > most)
    problems.push(
      `${operation.input.kind} returned ${value}, but at most ${most} increments had begun`,
    );
}

/** A value is never below one that was returned before the operation began. */
function checkMonotonic(operations: readonly CounterOperation[], problems: string[]): void {
  const known = operations.filter(({ outcome }) => outcome === "ok");
  const byStart = [...known].sort((left, right) => left.startMs - right.startMs);
  const byEnd = [...known].sort((left, right) => left.endMs - right.endMs);
  let highest = -Infinity;
  let at = 0;
  for (const operation of byStart) {
    for (; at < byEnd.length && byEnd[at].endMs < operation.startMs; at++)
      highest = Math.max(highest, byEnd[at].output!.value);
    const { value } = operation.output!;
    const isBack = operation.input.kind === "increment" ? value <= highest : value < highest;
    if (isBack)
      problems.push(
        `${operation.input.kind} returned ${value} after an earlier reply of ${highest}`,
      );
  }
}
