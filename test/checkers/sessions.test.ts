import { describe, expect, it } from "vitest";
import type { Operation, Outcome } from "./history.ts";
import type { AppendInput, AppendOutput } from "./models.ts";
import { checkSessions } from "./sessions.ts";

type ListOperation = Operation<AppendInput, AppendOutput>;

const ORDER = ["a", "b", "c", "d"];

function append(
  element: string,
  more: { connection?: number; outcome?: Outcome } = {},
): ListOperation {
  const { connection = 1, outcome = "ok" } = more;
  const input = { kind: "append", element } as const;
  return { client: 0, connection, key: "k", startMs: 0, endMs: 1, outcome, input, output: null };
}

function read(length: number, connection = 1): ListOperation {
  const output = { elements: ORDER.slice(0, length) };
  const input = { kind: "read" } as const;
  return { client: 0, connection, key: "k", startMs: 0, endMs: 1, outcome: "ok", input, output };
}

function brokenBy(...operations: readonly ListOperation[]): string[] {
  return checkSessions(operations, new Map([["k", ORDER]])).map(({ guarantee }) => guarantee);
}

describe("the checker of session guarantees", () => {
  it("accepts a connection whose reads and writes never go back in time", () => {
    expect(brokenBy(read(0), append("b"), read(2), read(2), append("d"), read(4))).toEqual([]);
  });

  it("rejects a read that does not show the connection's own write", () => {
    expect(brokenBy(append("c"), read(2))).toEqual(["read your writes"]);
  });

  it("does not require a read to show a write that failed or has an unknown outcome", () => {
    expect(brokenBy(append("c", { outcome: "unknown" }), read(2))).toEqual([]);
    expect(brokenBy(append("x", { outcome: "fail" }), read(2))).toEqual([]);
  });

  it("rejects a read that returns older data than an earlier read of the connection", () => {
    expect(brokenBy(read(3), read(2))).toEqual(["monotonic reads"]);
  });

  it("rejects writes that take effect out of order", () => {
    expect(brokenBy(append("c"), append("b"))).toContain("monotonic writes");
  });

  it("rejects a write that is ordered before a write that the same connection had already read", () => {
    expect(brokenBy(read(3), append("b"))).toEqual(["writes follow reads"]);
  });

  it("lets a read show a later pipelined write whose outcome is unknown, unless the read returned before that write was sent", () => {
    const unknown = append("b", { outcome: "unknown" });
    expect(brokenBy(read(3), unknown)).toEqual([]);
    expect(brokenBy(read(3), { ...unknown, startMs: 5, endMs: Infinity })).toEqual([
      "writes follow reads",
    ]);
  });

  it("imposes no guarantee between different connections", () => {
    expect(brokenBy(append("c"), read(4), read(1, 2), append("b", { connection: 2 }))).toEqual([]);
  });
});
