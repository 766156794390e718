/** A small run of `pnpm bench migration`. */
import { join } from "node:path";
import { expect, test } from "vitest";
import { runProgram } from "../../e2e/harness/program.ts";
import { missingRedis } from "../redis-server.ts";

const PROGRAM = join(import.meta.dirname, "../../bench/migration/main.ts");

test.skipIf(missingRedis() !== null)(
  "a busy source is cut over across a failover and a leader kill, without a DUMP of its large keys",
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
