import { expect, it } from "vitest";
import {
  levelForRules,
  newCommandRefusal,
} from "../../../../src/server/commands/acl/new-commands.ts";
import { createCommandTable } from "../../../../src/server/commands/all-commands.ts";
import { commandCatalogue } from "../../../../src/engine/commands/registry/catalogue.ts";
import { LEVEL_0_3 } from "../../../../src/engine/feature-level.ts";

const catalogue = commandCatalogue(createCommandTable());

function refusalAt(level: number, ...rules: readonly string[]): string | null {
  return newCommandRefusal({ kind: "set", name: "alice", rules }, catalogue, () => level);
}

it("ACL rules cannot name a new command (FT.ALTER) while some members run an older release that lacks it", () => {
  const before = LEVEL_0_3 - 1;
  const refusal = expect.stringMatching(
    /^REFUSED ACL rules cannot name FT.ALTER until all members run/,
  );
  for (const rule of [
    "+ft.alter",
    "-FT.ALTER",
    "+ft.alter|key",
    "(~a* +get +ft.alter)",
    '("+ft.alter")',
    String.raw`(+"ft.\x61lter")`,
  ]) {
    expect(refusalAt(before, "on", "~*", rule), rule).toEqual(refusal);
    expect(refusalAt(LEVEL_0_3, "on", "~*", rule), rule).toBeNull();
  }
  const lines = ["user default on nopass ~* +@all", "user alice on +get +ft.alter"];
  expect(newCommandRefusal({ kind: "replace", lines }, catalogue, () => before)).toEqual(refusal);
});

it("ACL rules are checked against the lowest feature level of all shards that have joined", () => {
  const first = { id: 0, clusterId: "a" };
  const upgraded = { id: 1, clusterId: "b", level: 12 };
  expect(levelForRules(12, [])).toBe(12);
  expect(levelForRules(12, [first, upgraded, { id: 2, clusterId: null }])).toBe(12);
  expect(levelForRules(12, [first, upgraded, { id: 2, clusterId: "c", level: 11 }])).toBe(11);
  expect(levelForRules(11, [first, upgraded])).toBe(11);
});

it("ACL rules that name no newly added command are accepted even at the lowest feature level, including rules for commands of Redis 7.0", () => {
  const rules = [
    "+multi",
    "+eval",
    "on",
    ">+ft.alter",
    "~+ft.alter",
    "&+ft.alter",
    "+@all",
    "-@write",
    "+get",
    "+client|kill",
  ];
  expect(refusalAt(0, ...rules, "+nonsense", "(%R~a +set)")).toBeNull();
});
