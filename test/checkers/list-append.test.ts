import { describe, expect, it } from "vitest";
import type { ListStep, ListTransaction, Outcome } from "./history.ts";
import { checkListAppend } from "./list-append.ts";

function append(key: string, element: string): ListStep {
  return { kind: "append", key, element };
}

function read(key: string, ...elements: string[]): ListStep {
  return { kind: "read", key, elements };
}

function transaction(
  times: readonly [number, number],
  steps: readonly ListStep[],
  outcome: Outcome = "ok",
): ListTransaction {
  const [startMs, endMs] = times;
  return { client: 0, connection: 0, startMs, endMs, outcome, steps };
}

/**
 * Returns the kinds of anomaly found in the given transactions. All of them run concurrently, so that only their reads constrain
 * their order.
 */
function kindsOf(...steps: readonly (readonly ListStep[])[]): string[] {
  return kindsIn(steps.map((each) => transaction([0, 100], each)));
}

function kindsIn(history: readonly ListTransaction[], realtime = true): string[] {
  return checkListAppend(history, realtime).map(({ kind }) => kind);
}

describe("the Elle-style list-append checker", () => {
  it("accepts a strictly serializable history", () => {
    const history = [
      transaction([0, 1], [append("x", "1"), append("y", "1")]),
      transaction([2, 3], [read("x", "1"), append("x", "2"), read("x", "1", "2")]),
      transaction([2, 9], [append("x", "3")], "unknown"),
      transaction([4, 5], [append("y", "2")], "fail"),
      transaction([10, 11], [read("x", "1", "2", "3"), read("y", "1")]),
    ];
    expect(kindsIn(history)).toEqual([]);
  });

  it("finds a read that contradicts earlier steps of its own transaction", () => {
    expect(kindsOf([append("x", "1"), read("x")])).toContain("internal");
    expect(kindsOf([append("x", "1")], [read("x"), read("x", "1")])).toContain("internal");
  });

  it("finds an element that was never appended", () => {
    expect(kindsOf([read("x", "1")])).toEqual(["phantom"]);
  });

  it("finds a duplicate element (R12)", () => {
    expect(kindsOf([append("x", "1")], [read("x", "1", "1")])).toContain("duplicate");
  });

  it("finds two reads of which neither is a prefix of the other", () => {
    const writes = [[append("x", "1")], [append("x", "2")]];
    expect(kindsOf(...writes, [read("x", "1", "2")], [read("x", "2")])).toContain(
      "incompatible order",
    );
  });

  it("finds an aborted read: G1a (R06)", () => {
    const history = [
      transaction([0, 1], [append("x", "1")], "fail"),
      transaction([2, 3], [read("x", "1")]),
    ];
    expect(kindsIn(history)).toContain("G1a");
  });

  it("finds an intermediate read: G1b", () => {
    expect(kindsOf([append("x", "1"), append("x", "2")], [read("x", "1")])).toContain("G1b");
  });

  it("finds a lost update: two transactions read the same list and both append to it", () => {
    const kinds = kindsOf(
      [read("x"), append("x", "1")],
      [read("x"), append("x", "2")],
      [read("x", "1", "2")],
    );
    expect(kinds).toContain("lost update");
    expect(kinds).toContain("G-single");
  });

  it("reports no lost update if a transaction appends without reading the list first", () => {
    const kinds = kindsOf(
      [append("x", "1"), read("x", "1")],
      [read("x", "1"), append("x", "2")],
      [read("x", "1", "2")],
    );
    expect(kinds).toEqual([]);
  });

  it("finds a cycle of interleaved writes: G0", () => {
    const kinds = kindsOf(
      [append("x", "1"), append("y", "1")],
      [append("x", "2"), append("y", "2")],
      [read("x", "1", "2")],
      [read("y", "2", "1")],
    );
    expect(kinds).toContain("G0");
  });

  it("finds two transactions that each read the other's write: G1c", () => {
    const kinds = kindsOf([append("x", "1"), read("y", "1")], [append("y", "1"), read("x", "1")]);
    expect(kinds).toContain("G1c");
  });

  it("finds read skew: G-single", () => {
    const kinds = kindsOf(
      [append("x", "1"), append("y", "1")],
      [read("x"), read("y", "1")],
      [read("x", "1")],
    );
    expect(kinds).toEqual(["G-single"]);
  });

  it("finds write skew: G2", () => {
    const kinds = kindsOf(
      [read("x"), append("y", "1")],
      [read("y"), append("x", "1")],
      [read("x", "1"), read("y", "1")],
    );
    expect(kinds).toEqual(["G2"]);
  });

  it("finds an acknowledged append that a later read does not show", () => {
    const history = [transaction([0, 1], [append("x", "1")]), transaction([2, 3], [read("x")])];
    expect(kindsIn(history)).toEqual(["G-single-realtime"]);
    expect(kindsIn(history, false)).toEqual([]);
  });

  it("finds an order of writes that contradicts real time", () => {
    const history = [
      transaction([0, 1], [append("x", "1")]),
      transaction([2, 3], [append("x", "2")]),
      transaction([4, 5], [read("x", "2", "1")]),
    ];
    expect(kindsIn(history)).toEqual(["G0-realtime"]);
  });

  it("finds a stale read when unrelated transactions ran between the write and the read", () => {
    const history = [
      transaction([0, 1], [append("x", "1")]),
      transaction([2, 3], [append("z", "1")]),
      transaction([4, 5], [append("z", "2")]),
      transaction([6, 7], [read("x")]),
      transaction([8, 9], [read("x", "1")]),
    ];
    expect(kindsIn(history)).toEqual(["G-single-realtime"]);
  });

  it("does not assume that a transaction with an unknown outcome finished before later transactions began", () => {
    const history = [
      transaction([0, 1], [append("x", "1")], "unknown"),
      transaction([2, 3], [read("x")]),
      transaction([4, 5], [read("x", "1")]),
    ];
    expect(kindsIn(history)).toEqual([]);
  });

  it("accepts a history of thousands of transactions", () => {
    const history: ListTransaction[] = [];
    const elements: string[] = [];
    for (let at = 0; at < 3000; at++) {
      elements.push(String(at));
      history.push(transaction([at * 10, at * 10 + 8], [append("x", String(at))]));
      if (at % 10 === 0)
        history.push(transaction([at * 10 + 9, at * 10 + 9.5], [read("x", ...elements)]));
    }
    expect(kindsIn(history)).toEqual([]);
  });
});
