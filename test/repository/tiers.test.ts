import { expect, test } from "vitest";

import { listFiles } from "../../scripts/source-files.ts";
import { tiers } from "../../scripts/suites/steps.ts";
import { findTests, MOVED } from "../tiers.ts";
import { repository } from "./planted-tree.ts";

const all = ["packages", "test"].flatMap((folder) => listFiles(repository, folder, [".test.ts"]));

function filesOfTier(tier: string): string[] {
  const steps = tiers.get(tier)!.flatMap((stage) => stage.steps);
  // The steps with cold values repeat files of other tiers.
  return steps
    .filter(({ env }) => env?.["SPILL_ALL"] === undefined)
    .flatMap(({ files = [] }) => files);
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

test("The long tier runs each file once, and keeps work that needs the CPU apart from tests with real timeouts", () => {
  const long = filesOfTier("long");
  expect(new Set(long).size).toBe(long.length);
  const stageOf = (file: string) =>
    tiers.get("long")!.find(({ steps }) => steps.some(({ files }) => files?.includes(file)))?.name;
  expect(stageOf("packages/raft/test/properties.test.ts")).toBe("computing");
  expect(stageOf("test/sim/simulator.test.ts")).toBe("computing");
  expect(stageOf("test/e2e/disk-stall.test.ts")).toBe("real-time");
  expect(stageOf("packages/cli/test/backup/archive.test.ts")).toBe("real-time");
});

test("The CI tier has a rolling upgrade and a corrupt disk", () => {
  expect(filesOfTier("ci")).toContain("test/promises/releases/rolling-upgrade.test.ts");
  expect(filesOfTier("ci")).toContain("test/e2e/corrupt-log.test.ts");
});

test.each([...MOVED.ci, ...MOVED.long])(
  "The glob %s, which moves tests to a slower tier, matches a test file",
  (glob) => {
    expect(findTests([glob])).not.toEqual([]);
  },
);
