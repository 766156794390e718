import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

import { NO_METADATA_LOOKUP } from "./test/child-environment.ts";
import { testFiles, type SuiteName } from "./test/tiers.ts";

/**
 * The test suites. Each project is run by name (`vitest run --project unit`), so that a
 * quick answer does not wait for real processes.
 *
 * Our own packages are read from source through the condition `@ferrite/source`; a test run needs
 * no build. Tests with real processes start the bundled `ferrite` program.
 */
const root = fileURLToPath(new URL(".", import.meta.url));
const sourceCondition = "@ferrite/source";
// Not "module": it selects files that only a bundler can load, as in the AWS SDK.
const conditions = [sourceCondition, "node", "import", "default"];

/** What every project shares: how packages are found and how many processes may run at once. */
const shared = {
  root,
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
} as const;

/**
 * Their files share a process, and Node.js itself loads the modules: to load them for each file took half of the time, and a call from
 * one module to another is slower through Vite.
 */
const SHARING: ReadonlySet<string> = new Set(["unit", "sim"]);

const tier = process.env["TEST_TIER"];

/**
 * `timeoutMs` bounds one test and one hook: a test that hangs is a failure, not a wait. It is generous, because suites run
 * side by side.
 */
function project(name: SuiteName, timeoutMs: number) {
  return {
    ...shared,
    test: {
      name,
      include: testFiles(name, tier),
      setupFiles: ["test/property-defaults.ts", "test/stalls.ts"].map((file) => join(root, file)),
      env: NO_METADATA_LOOKUP,
      pool: "forks" as const,
      // Worker threads started by the code under test inherit this and so find sources too.
      execArgv: [`--conditions=${sourceCondition}`, "--disable-warning=ExperimentalWarning"],
      testTimeout: timeoutMs,
      hookTimeout: timeoutMs,
      teardownTimeout: 10_000,
      isolate: !SHARING.has(name),
      experimental: { viteModuleRunner: !SHARING.has(name) },
      restoreMocks: true,
      // The default is one second, which a busy machine can stall for.
      expect: { poll: { timeout: 60_000, interval: 20 } },
    },
  };
}

export default defineConfig({
  test: {
    // The durations in CONTRIBUTING.md are for two cores. The runner gives suites that mostly wait more workers.
    maxWorkers: 2,
    allowOnly: false,
    reporters: ["default"],
    projects: [
      project("unit", 300_000),
      project("repository", 300_000),
      project("sim", 600_000),
      project("smoke", 300_000),
      project("compat", 400_000),
      project("e2e", 400_000),
      project("security", 600_000),
      project("upgrade", 600_000),
      project("manual", 600_000),
      project("package", 600_000),
      project("fuzz", 900_000),
      project("chaos", 900_000),
    ],
  },
});
