import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

import { NO_METADATA_LOOKUP } from "./test/child-environment.ts";
import { testFiles, type SuiteName } from "./test/tiers.ts";

/**
 * The test suites. Each project is run by name (`vitest run --project unit`), so that
 * fast tests do not wait for those with real processes.
 *
 * Our own packages are read from source through the condition `@ferrite/source`; a test run needs
 * no build. Tests with real processes start the bundled `ferrite` program.
 */
const root = fileURLToPath(new URL(".", import.meta.url));
const sourceCondition = "@ferrite/source";
// The condition "module" is left out, because it selects files that only a bundler can load, as in the AWS SDK.
const conditions = [sourceCondition, "node", "import", "default"];

/** All projects share the root folder and the conditions by which packages are resolved. */
const shared = {
  root,
  resolve: { conditions },
  ssr: { resolve: { conditions, externalConditions: conditions } },
} as const;

/**
 * The test files of these suites share a process, and Node.js loads their modules without Vite. Loading the modules for
 * each file takes seconds, and calls between modules are slower through Vite. A test must therefore close what it opens.
 */
const SHARING = new Set<SuiteName>(["unit", "sim", "compat", "e2e", "security", "upgrade"]);

const tier = process.env["TEST_TIER"];

/**
 * `timeoutMs` limits each test and each hook, so that a test that hangs fails. The limit is generous, because suites
 * run in parallel.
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
      // The default timeout is one second, and a busy machine can stall for that long.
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
