/**
 * `explainDifference` accepts known differences between the replies of Redis and Ferrite. These tests check that it accepts no
 * others, which would hide defects.
 */
import { describe, expect, test } from "vitest";
import { explainDifference } from "./explained.ts";

const bulk = (text: string): string => `$${text.length}\r\n${text}\r\n`;
const step = (cursor: string, ...members: string[]): Buffer =>
  Buffer.from(`*2\r\n${bulk(cursor)}*${members.length}\r\n${members.map(bulk).join("")}`);

describe("an SSCAN reply", () => {
  const words = ["SSCAN", "set", "0", "COUNT", "1"];

  test("is an accepted difference if Ferrite returns the whole set and Redis only a part", () => {
    expect(explainDifference(words, step("4", "b"), step("0", "a", "b"))).toContain("COUNT");
  });

  test.each([
    ["lacks a member that Redis returns", step("4", "c"), step("0", "a", "b")],
    ["has more members than Redis's complete result", step("0", "b"), step("0", "a", "b")],
    ["is a different partial result", step("4", "b"), step("2", "a", "b")],
    ["is an error", step("4", "b"), Buffer.from("-ERR no\r\n")],
  ])("is an unexplained difference if Ferrite's reply %s", (_, redis, ferrite) => {
    expect(explainDifference(words, redis, ferrite)).toBeNull();
  });
});

describe("Ferrite's nil reply to MEMORY USAGE, where Redis reports a size,", () => {
  const explain = (earlier: string[]): string | null =>
    explainDifference(
      ["MEMORY", "USAGE", "key"],
      Buffer.from(":64\r\n"),
      Buffer.from("$-1\r\n"),
      earlier.map((request) => request.split(" ")),
    );

  test.each([[["SET key v PXAT 1"]], [["set key v exat 1 XX", "GET other"]]])(
    "is an accepted difference after %j",
    (earlier) => expect(explain(earlier)).toContain("expired"),
  );

  test.each([
    [[]],
    [["SET key v"]],
    [["SET key v EXAT 99999999999"]],
    [["SET other key PXAT 1"]],
    [["SET key v PXAT 1", "SET key v"]],
  ])("is an unexplained difference after %j", (earlier: string[]) =>
    expect(explain(earlier)).toBeNull(),
  );
});

const row = (words: string): Buffer =>
  Buffer.from(`*${words.split(" ").length}\r\n${words.split(" ").map(bulk).join("")}`);

test.each([
  ["ZUNION 1 z WITHSCORES", "a -0 -0 2", "a 0 -0 2", true],
  ["ZUNION 1 z WEIGHTS -0 WITHSCORES", "a 0 b -0", "a -0 b -0", true],
  ["ZUNION 1 z WEIGHTS 2 WITHSCORES", "a 0", "a -0", false],
  ["ZUNION 1 z WEIGHTS -1 WITHSCORES", "a 1", "a -1", false],
  ["ZRANGE z 0 -1 WITHSCORES", "a 0", "a -0", false],
  ["ZRANGE z 0 -1 WITHSCORES", "a -0", "a 0 b 1", false],
])(
  "for %s, whether the replies %s and %s are accepted as differing only in the sign of a zero score: %s",
  (request, redis, ferrite, isExplained) => {
    const reason = explainDifference(request.split(" "), row(redis), row(ferrite));
    expect(reason).toBe(isExplained ? "0 and -0 are one score" : null);
  },
);
