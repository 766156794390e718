import { describe, expect, it } from "vitest";
import { BUSY, compareStates } from "../../../src/cluster/replica/checks/state-verdict.ts";

const CHECK = { checkId: "c", index: 9 };

function evaluate(
  reports: Readonly<Record<string, string>>,
  voters: readonly string[],
  others: readonly string[] = [],
): string {
  const verdict = compareStates(CHECK, new Map(Object.entries(reports)), { voters, others });
  return [verdict.outcome, ...verdict.members.map(({ id, state }) => `${id}:${state}`)].join(" ");
}

describe("the verdict of comparing the members' state hashes (R32)", () => {
  const three = ["a", "b", "c"];

  it.each<[string, Readonly<Record<string, string>>, string]>([
    [
      "is equal if all three states match",
      { a: "1", b: "1", c: "1" },
      "equal a:equal b:equal c:equal",
    ],
    [
      "is different if one of three states differs",
      { a: "1", b: "2", c: "1" },
      "different a:equal b:different c:equal",
    ],
    [
      "is incomplete if a member has not reported",
      { a: "1", b: "1" },
      "incomplete a:equal b:equal c:unknown",
    ],
    [
      "is incomplete if a member is too busy to compute its hash",
      { a: "1", b: "1", c: BUSY },
      "incomplete a:equal b:equal c:unknown",
    ],
    [
      "is incomplete if only one of three members has reported",
      { a: "1" },
      "incomplete a:unknown b:unknown c:unknown",
    ],
    [
      "is undecided if two states differ and the third is missing",
      { a: "1", b: "2" },
      "undecided a:unknown b:unknown c:unknown",
    ],
    [
      "is undecided if all three states differ",
      { a: "1", b: "2", c: "3" },
      "undecided a:unknown b:unknown c:unknown",
    ],
    [
      "is incomplete if all members are busy",
      { a: BUSY, b: BUSY, c: BUSY },
      "incomplete a:unknown b:unknown c:unknown",
    ],
    ["is incomplete if no member has reported", {}, "incomplete a:unknown b:unknown c:unknown"],
  ])("%s", (_, reports, expected) => {
    expect(evaluate(reports, three)).toBe(expected);
  });

  it("is undecided if the cluster has only two voters and their states differ", () => {
    expect(evaluate({ a: "1", b: "2" }, ["a", "b"])).toBe("undecided a:unknown b:unknown");
    expect(evaluate({ a: "1", b: "1" }, ["a", "b"])).toBe("equal a:equal b:equal");
  });

  it("includes the learners' states, but does not count learners towards the majority", () => {
    expect(evaluate({ a: "1", b: "2", c: "2" }, ["a"], ["b", "c"])).toBe(
      "different a:equal b:different c:different",
    );
    expect(evaluate({ a: "1", c: "1", d: "1" }, three, ["d"])).toBe(
      "incomplete a:equal b:unknown c:equal d:equal",
    );
  });

  it("is decided among five voters only if three of them have the same state", () => {
    const five = [...three, "d", "e"];
    expect(evaluate({ a: "1", b: "1", c: "2", d: "2", e: "1" }, five)).toContain(
      "different a:equal",
    );
    expect(evaluate({ a: "1", b: "1", c: "2", d: "2" }, five)).toMatch(/^undecided/);
  });
});
