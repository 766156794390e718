import { expect, test } from "vitest";

import { listFiles } from "../../scripts/source-files.ts";
import { tiers } from "../../scripts/suites/steps.ts";
import { findTests, MOVED, SUITES, testFiles, type SuiteName } from "../tiers.ts";
import { repository } from "./planted-tree.ts";

const all = ["packages", "test"].flatMap((folder) => listFiles(repository, folder, [".test.ts"]));

function filesOfTier(tier: string): string[] {
  const steps = tiers.get(tier)!.flat(2);
  // Steps that are not named after a suite repeat a suite in another mode, so they are left out.
  return steps
    .filter(({ kind, name }) => kind === "vitest" && name in SUITES)
    .flatMap(({ name }) => testFiles(name as SuiteName, tier));
}

test("Every test file runs in some test tier, and no file runs in both the quick tier and the CI tier", () => {
  const [quick, ci, long] = ["quick", "ci", "long"].map(filesOfTier);
  expect([...new Set([...quick, ...ci, ...long])].toSorted()).toEqual(all.toSorted());
  expect(quick.filter((file) => ci.includes(file))).toEqual([]);
});

test("A property test runs in the quick tier, and again in the long tier", () => {
  const property = "packages/acl/test/rules.property.test.ts";
  expect(filesOfTier("quick")).toContain(property);
  expect(filesOfTier("long")).toContain(property);
});

test.each([...MOVED.ci, ...MOVED.long])(
  "The glob %s, which moves tests to a slower tier, matches a test file",
  (glob) => {
    expect(findTests([glob])).not.toEqual([]);
  },
);
