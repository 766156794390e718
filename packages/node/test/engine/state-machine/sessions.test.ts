import { describe, expect, it } from "vitest";
import { Sessions } from "../../../src/engine/state-machine/sessions.ts";

describe("the session table, which deduplicates each node's write batches,", () => {
  it("accepts a node's batches in order", () => {
    const sessions = new Sessions();
    expect([1, 2, 3].map((sequence) => sessions.advance("a", 7, sequence))).toEqual([
      "next",
      "next",
      "next",
    ]);
  });

  it("R12: reports a batch as a duplicate when it is proposed a second time", () => {
    const sessions = new Sessions();
    sessions.advance("a", 7, 1);
    expect(sessions.advance("a", 7, 1)).toBe("duplicate");
  });

  it("refuses a batch whose predecessor is missing, and accepts it after the predecessor", () => {
    const sessions = new Sessions();
    sessions.advance("a", 7, 1);
    expect(sessions.advance("a", 7, 3)).toBe("gap");
    expect(sessions.advance("a", 7, 2)).toBe("next");
    expect(sessions.advance("a", 7, 3)).toBe("next");
  });

  it("accepts a new incarnation (process run) of a node only if it starts with sequence number 1", () => {
    const sessions = new Sessions();
    expect(sessions.advance("a", 7, 2)).toBe("gap");
    expect(sessions.advance("a", 7, 1)).toBe("next");
  });

  it("refuses batches from a node's earlier incarnation (process run) once a later one has begun", () => {
    const sessions = new Sessions();
    sessions.advance("a", 7, 1);
    expect(sessions.advance("a", 8, 1)).toBe("next");
    expect(sessions.advance("a", 7, 2)).toBe("ended");
  });

  it("tracks the batches of different nodes separately", () => {
    const sessions = new Sessions();
    sessions.advance("a", 7, 1);
    expect(sessions.advance("b", 1, 1)).toBe("next");
    expect(sessions.advance("a", 7, 2)).toBe("next");
  });

  it("survives a snapshot, with records in a canonical order", () => {
    const sessions = new Sessions();
    sessions.advance("b", 1, 1);
    sessions.advance("a", 7, 1);
    const copy = new Sessions();
    copy.restore(sessions.records());
    expect(copy.records()).toEqual([
      ["a", 7, 1],
      ["b", 1, 1],
    ]);
    expect(copy.advance("a", 7, 1)).toBe("duplicate");
  });
});
