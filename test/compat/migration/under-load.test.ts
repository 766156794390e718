/** Runs the migration benchmark (`pnpm bench migration`) at a small scale. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { runProgram } from "../../e2e/harness/program.ts";
import { missingRedis } from "../redis-server.ts";

const PROGRAM = join(import.meta.dirname, "../../bench/migration/main.ts");

test.skipIf(missingRedis() !== null)(
  "a Redis under write load is migrated without differences and without a DUMP of its large keys, although it fails over and Ferrite's leader is killed",
  { timeout: 600_000 },
  async () => {
    const words = [
      "--conditions=@ferrite/source",
      PROGRAM,
      "--elements",
      "40000",
      "--writes",
      "500",
    ];
    expect(
      JSON.stringify(await runProgram(process.execPath, words, { timeoutMs: 500_000 })),
    ).toContain("compared, no differences");
  },
);
