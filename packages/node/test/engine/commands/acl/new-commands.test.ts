import { expect, it } from "vitest";
import {
  levelForRules,
  newCommandRefusal,
} from "../../../../src/engine/commands/acl/new-commands.ts";
import { createCommandTable } from "../../../../src/engine/commands/all-commands.ts";
import { commandCatalogue } from "../../../../src/engine/commands/registry/catalogue.ts";
import { LEVEL_0_1, LEVEL_0_2, LEVEL_0_3 } from "../../../../src/engine/feature-level.ts";

const catalogue = commandCatalogue(createCommandTable());

function refusalAt(level: number, ...rules: readonly string[]): string | null {
  return newCommandRefusal({ kind: "set", name: "alice", rules }, catalogue, () => level);
}

it("Rules do not name a command that older members would refuse", () => {
  const before = LEVEL_0_1 - 1;
  const refusal = expect.stringMatching(
    /^REFUSED ACL rules cannot name VADD until all members run/,
  );
  for (const rule of ["+vadd", "-VADD", "+vadd|key", "(~a* +get +vadd)", "(+vadd)"]) {
    expect(refusalAt(before, "on", "~*", rule), rule).toEqual(refusal);
    expect(refusalAt(LEVEL_0_1, "on", "~*", rule), rule).toBeNull();
  }
  const lines = ["user default on nopass ~* +@all", "user alice on +get +vadd"];
  expect(newCommandRefusal({ kind: "replace", lines }, catalogue, () => before)).toEqual(refusal);
});

it("Rules do not name a category or search command that older members would refuse", () => {
  for (const rule of ["+@search", "-@JSON", "(~a* +@search)", "+ft._list"]) {
    expect(refusalAt(LEVEL_0_2 - 1, rule), rule).toMatch(/^REFUSED ACL rules cannot name/);
    expect(refusalAt(LEVEL_0_2, rule), rule).toBeNull();
  }
});

it.each([
  "+@bloom",
  "-@CUCKOO",
  "(~a* +@cms)",
  "(+@topk)",
  "-@tdigest",
  '("+@bloom")',
  String.raw`(+@"c\x6ds")`,
])(
  "The rule %s waits until all members know the categories of the probabilistic structures",
  (rule) => {
    expect(refusalAt(LEVEL_0_3 - 1, "+@json", rule)).toMatch(
      /^REFUSED ACL rules cannot name @.* it needs 11$/,
    );
    expect(refusalAt(LEVEL_0_3, rule)).toBeNull();
  },
);

it("Rules wait for the oldest shard that has joined", () => {
  const first = { id: 0, clusterId: "a" };
  const upgraded = { id: 1, clusterId: "b", level: 11 };
  expect(levelForRules(11, [])).toBe(11);
  expect(levelForRules(11, [first, upgraded, { id: 2, clusterId: null }])).toBe(11);
  expect(levelForRules(11, [first, upgraded, { id: 2, clusterId: "c" }])).toBe(10);
  expect(levelForRules(10, [first, upgraded])).toBe(10);
});

it("All other rules are as good as ever, also those that name commands of Redis 7.0", () => {
  const rules = [
    "+multi",
    "+eval",
    "on",
    ">+vadd",
    "~+vadd",
    "&+vadd",
    "+@all",
    "-@write",
    "+get",
    "+client|kill",
  ];
  expect(refusalAt(0, ...rules, "+nonsense", "(%R~a +set)")).toBeNull();
});
