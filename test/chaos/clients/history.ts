/** All operations of a run's clients in the order of their calls, with their return times. */
import type { Operation, OperationOutcome } from "./operation.ts";

export type Asked = Omit<
  Operation,
  "calledAt" | "returnedAt" | "calledMs" | "returnedMs" | "outcome" | "result"
>;

export class History {
  readonly operations: Operation[] = [];
  readonly #startedMs: number = performance.now();
  #events = 0;

  /** Milliseconds since the run began. */
  nowMs(): number {
    return performance.now() - this.#startedMs;
  }

  /** Call this before sending the request. The outcome stays unknown until `returned`. */
  called(asked: Asked): Operation {
    const operation: Operation = {
      ...asked,
      calledAt: this.#events++,
      returnedAt: null,
      calledMs: this.nowMs(),
      returnedMs: null,
      outcome: "unknown",
      result: null,
    };
    this.operations.push(operation);
    return operation;
  }

  /** Call this when the reply has arrived or no longer can. */
  returned(
    operation: Operation,
    outcome: OperationOutcome,
    result: string | number | null = null,
  ): void {
    // An operation with an unknown outcome may still take effect, so it has no return position.
    if (outcome !== "unknown") operation.returnedAt = this.#events++;
    operation.returnedMs = this.nowMs();
    operation.outcome = outcome;
    operation.result = result;
  }

  count(outcome: OperationOutcome): number {
    return this.operations.filter((operation) => operation.outcome === outcome).length;
  }
}
