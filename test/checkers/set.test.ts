import { describe, expect, it } from "vitest";
import type { Operation, Outcome } from "./history.ts";
import { checkSet, type SetInput, type SetOutput } from "./set.ts";

type SetOperation = Operation<SetInput, SetOutput>;

function add(
  times: readonly [number, number],
  element: string,
  outcome: Outcome = "ok",
): SetOperation {
  const [startMs, endMs] = times;
  const input = { kind: "add", element } as const;
  return { client: 0, connection: 0, key: "s", startMs, endMs, outcome, input, output: null };
}

function read(times: readonly [number, number], ...elements: string[]): SetOperation {
  const [startMs, endMs] = times;
  const input = { kind: "read" } as const;
  return {
    client: 1,
    connection: 0,
    key: "s",
    startMs,
    endMs,
    outcome: "ok",
    input,
    output: { elements },
  };
}

describe("the set checker", () => {
  it("accepts a history in which every acknowledged element is present", () => {
    const history = [
      add([0, 1], "a"),
      add([0, 50], "b"),
      add([0, Infinity], "c", "unknown"),
      add([0, 1], "d", "fail"),
      read([2, 3], "a"),
      read([60, 61], "a", "b"),
      read([62, 63], "a", "b", "c"),
    ];
    expect(checkSet(history)).toEqual([]);
  });

  it("reports an element as lost if its insertion was acknowledged but no later read contains it", () => {
    expect(checkSet([add([0, 1], "a"), read([2, 3])])).toEqual([{ kind: "lost", element: "a" }]);
  });

  it("reports a read as stale if it lacks an acknowledged element that the next read contains", () => {
    const history = [add([0, 1], "a"), read([2, 3]), read([4, 5], "a")];
    expect(checkSet(history)).toEqual([{ kind: "stale", element: "a" }]);
  });

  it("reports an element that was read and then vanished, even if its insertion was not acknowledged", () => {
    const unknown = add([0, Infinity], "a", "unknown");
    expect(checkSet([unknown, read([2, 3], "a"), read([4, 5])])).toEqual([
      { kind: "vanished", element: "a" },
    ]);
  });

  it("reports an element that a read contains although its insertion never happened, started later or failed", () => {
    expect(checkSet([read([0, 1], "a")])).toEqual([{ kind: "phantom", element: "a" }]);
    expect(checkSet([read([0, 1], "a"), add([2, 3], "a")])).toEqual([
      { kind: "phantom", element: "a" },
    ]);
    expect(checkSet([add([0, 1], "a", "fail"), read([2, 3], "a")])).toEqual([
      { kind: "failed", element: "a" },
    ]);
  });

  it("finds a duplicate element", () => {
    expect(checkSet([add([0, 1], "a"), read([2, 3], "a", "a")])).toEqual([
      { kind: "duplicate", element: "a" },
    ]);
  });
});
