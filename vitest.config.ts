import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { defineConfig } from "vitest/config";

/**
 * The test suites. Each project is run by name (`vitest run --project unit`), so that a
 * quick answer does not wait for real processes.
 *
 * Our own packages are read from source through the condition `@ferrite/source`; a test run needs
 * no build. Only `e2e`, `security`, `compat` and `fuzz` start the built `ferrite` as a process.
 */
const root = fileURLToPath(new URL(".", import.meta.url));
const sourceCondition = "@ferrite/source";
const conditions = [sourceCondition, "node", "module", "import", "default"];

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

/**
 * `timeoutMs` bounds one test and one hook: a test that hangs is a failure, not a wait. It leaves room for a machine of which other
 * suites take most.
 */
function project(name: string, include: string[], timeoutMs: number, fileParallelism: boolean) {
  return {
    ...shared,
    test: {
      name,
      include,
      setupFiles: ["test/same-seeds.ts", "test/stalls.ts"].map((file) => join(root, file)),
      pool: "forks" as const,
      // Worker threads started by the code under test inherit this and so find sources too.
      execArgv: [`--conditions=${sourceCondition}`, "--disable-warning=ExperimentalWarning"],
      testTimeout: timeoutMs,
      hookTimeout: timeoutMs,
      teardownTimeout: 10_000,
      fileParallelism,
      isolate: !SHARING.has(name),
      experimental: { viteModuleRunner: !SHARING.has(name) },
      restoreMocks: true,
      // A second is the default, which a busy machine may stand still for.
      expect: { poll: { timeout: 60_000, interval: 20 } },
    },
  };
}

export default defineConfig({
  test: {
    // Two workers are the size of the machine that the numbers of this project are stated for.
    maxWorkers: 2,
    allowOnly: false,
    reporters: ["default"],
    projects: [
      project("unit", ["packages/*/test/**/*.test.ts"], 300_000, true),
      project("repository", ["test/repository/**/*.test.ts"], 300_000, true),
      // These start real servers: one file at a time, or they measure each other.
      project("e2e", ["test/e2e/**/*.test.ts"], 400_000, false),
      project("package", ["test/package/**/*.test.ts"], 600_000, false),
      project("stored", ["test/promises/stored-*/**/*.test.ts"], 600_000, false),
      project("promises", ["test/promises/**/*.test.ts", "!**/stored-*/**"], 600_000, false),
      project("security", ["test/security/**/*.test.ts"], 600_000, false),
      project("compat", ["test/compat/**/*.test.ts"], 400_000, false),
      project("sim", ["test/sim/**/*.test.ts", "test/checkers/**/*.test.ts"], 600_000, true),
      project("fuzz", ["test/fuzz/**/*.test.ts"], 900_000, true),
      project("chaos", ["test/chaos/**/*.test.ts"], 900_000, false),
    ],
  },
});
