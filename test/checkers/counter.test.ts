import { describe, expect, it } from "vitest";
import { checkCounter, type CounterInput, type CounterOutput } from "./counter.ts";
import type { Operation, Outcome } from "./history.ts";

type CounterOperation = Operation<CounterInput, CounterOutput>;

function operation(
  kind: "increment" | "read",
  times: readonly [number, number],
  value: number | null,
  outcome: Outcome = "ok",
): CounterOperation {
  const [startMs, endMs] = times;
  const output = value === null ? null : { value };
  return { client: 0, connection: 0, key: "c", startMs, endMs, outcome, input: { kind }, output };
}

const lostReply = operation("increment", [0, Infinity], null, "unknown");

describe("the counter checker", () => {
  it("accepts a history in which acknowledged increments count once and those without a reply at most once", () => {
    const history = [
      operation("increment", [0, 1], 1),
      operation("increment", [0, 1], 2),
      operation("increment", [0, 1], null, "fail"),
      lostReply,
      operation("read", [5, 6], 2),
      operation("increment", [7, 8], 4),
    ];
    expect(checkCounter(history, 4)).toEqual([]);
    expect(checkCounter([lostReply], 0)).toEqual([]);
    expect(checkCounter([lostReply], 1)).toEqual([]);
  });

  it("rejects an increment that a retry has applied twice (R12)", () => {
    expect(checkCounter([operation("increment", [0, 1], 1)], 2)).toHaveLength(1);
    expect(checkCounter([operation("increment", [0, 1], 2)], null)).toHaveLength(1);
    expect(checkCounter([lostReply], 2)).toHaveLength(1);
  });

  it("rejects the loss of an acknowledged increment", () => {
    expect(checkCounter([operation("increment", [0, 1], 1)], 0)).toHaveLength(1);
    expect(
      checkCounter([operation("increment", [0, 1], 1), operation("read", [2, 3], 0)], null),
    ).not.toEqual([]);
  });

  it("rejects two increments with the same reply", () => {
    const history = [operation("increment", [0, 9], 1), operation("increment", [0, 9], 1)];
    expect(checkCounter(history, null)).toEqual(["two increments returned 1"]);
  });

  it("rejects a failed increment that was applied", () => {
    expect(checkCounter([operation("increment", [0, 1], null, "fail")], 1)).toHaveLength(1);
  });

  it("rejects a value that is lower than one returned earlier", () => {
    const history = [
      operation("increment", [0, 9], 2),
      operation("increment", [0, 20], 1),
      operation("read", [0, 10], 2),
      operation("read", [11, 12], 1),
    ];
    expect(checkCounter(history, 2)).not.toEqual([]);
  });
});
