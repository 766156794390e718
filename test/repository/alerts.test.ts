/** Runs the tests of the alert rules with Prometheus' promtool, and checks that the manual explains every alert. */
import { spawnSync } from "node:child_process";
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { expect, test } from "vitest";

import { PlantedTree } from "./planted-tree.ts";

const root = fileURLToPath(new URL("../..", import.meta.url));
const folder = join(root, "deploy/prometheus");
const rules = readFileSync(join(folder, "ferrite-alerts.yaml"), "utf8");
const tests = readFileSync(join(folder, "ferrite-alerts-tests.yaml"), "utf8");
const BACKUP_TESTS = "ferrite-backup-alerts-tests.yaml";
const backupTests = readFileSync(join(folder, BACKUP_TESTS), "utf8");
const alerts = [...rules.matchAll(/^ +- alert: (\w+)$/gm)].map(([, name = ""]) => name);

/** These tests are skipped if promtool (from Debian's prometheus package) is missing, except in CI, where they must always run. */
const isMissing = spawnSync("promtool", ["--version"]).error !== undefined;
const mayBeSkipped = process.env["CI"] !== "true";

function testRules(directory: string, file = "ferrite-alerts-tests.yaml"): string {
  const { stdout, stderr } = spawnSync("promtool", ["test", "rules", file], {
    cwd: directory,
    encoding: "utf8",
  });
  return stdout + stderr;
}

test.skipIf(isMissing && mayBeSkipped)("the alert rules pass their promtool tests", () => {
  expect(testRules(folder, BACKUP_TESTS)).toMatch(/SUCCESS\s*$/);
  expect(testRules(folder)).toMatch(/SUCCESS\s*$/);
});

test.skipIf(isMissing && mayBeSkipped)("canary: promtool detects a rule that never fires", () => {
  const tree = new PlantedTree();
  tree.write("ferrite-alerts.yaml", rules.replace("ferrite_disk_short == 1", "vector(0) > 1"));
  tree.write("ferrite-alerts-tests.yaml", tests);
  expect(testRules(tree.root)).toMatch(/FAILED[\s\S]*alertname: FerriteNoSpace/);
});

test("every alert is tested, and explained in the manual", () => {
  const manual = readFileSync(join(root, "docs/operating/monitoring.md"), "utf8");
  expect(alerts.length).toBeGreaterThan(15);
  const untested = alerts.filter(
    (name) => !new RegExp(`alertname: ${name}\\n +exp_alerts:`).test(tests + backupTests),
  );
  const unexplained = alerts.filter((name) => !manual.includes(`\`${name}\``));
  expect({ untested, unexplained }).toEqual({ untested: [], unexplained: [] });
});
