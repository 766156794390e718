import { expect } from "vitest";
import { runProgram } from "./program.ts";

/** Checks that a `ferrite` command finds the AWS SDK. Without credentials, it loads each provider and sends no request. */
export async function expectAwsSdk(program: string, ...words: readonly string[]): Promise<void> {
  const { errorOutput } = await runProgram(
    program,
    [...words, "backup", "verify", "s3://backups/"],
    { environment: { HOME: "/nonexistent" } },
  );
  expect(errorOutput).toContain("Could not load credentials from any providers");
}
