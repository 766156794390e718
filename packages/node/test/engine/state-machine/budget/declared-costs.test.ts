import { execFile } from "node:child_process";
import { join } from "node:path";
import { promisify } from "node:util";
import { expect, it } from "vitest";
import { createCommandTable } from "../../../../src/server/commands/all-commands.ts";
import type { Finding } from "./measure-costs.ts";

/**
 * How far a command's measured CPU time may exceed its declared cost. The factor is generous, because CPU time varies between
 * machines and with their load. A missing term in a cost formula would still be caught, as it causes a factor of hundreds.
 */
const TIME_FACTOR_MAX = 10;
const MEMORY_FACTOR_MAX = 3;
const REQUESTS_EACH = 10;

it("the measured CPU time and memory of every command stay within a constant factor of its declared cost", async () => {
  const seed = process.env["CI"] === undefined ? Math.floor(Math.random() * 2 ** 31) : 1;
  const { stdout } = await promisify(execFile)(process.execPath, [
    "--conditions=@ferrite/source",
    "--max-semi-space-size=2",
    join(import.meta.dirname, "measure-costs.ts"),
    String(seed),
    String(REQUESTS_EACH),
  ]);
  const findings = stdout
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line) as Finding);
  const measured = new Set(
    findings.filter(({ succeeded }) => succeeded > 0).map(({ name }) => name),
  );
  const unmeasured = createCommandTable()
    // FERRITE.IMPORT cannot be measured: it is charged for the commands that it runs, and a randomly generated request refers to no
    // running import.
    .commands.filter(({ name }) => name !== "ferrite.import")
    .flatMap((spec) => (spec.kind === "container" ? spec.subcommands : [spec]))
    .filter(({ kind, name }) => (kind === "read" || kind === "write") && !measured.has(name));
  expect(
    unmeasured.map(({ name }) => name),
    `seed ${seed}`,
  ).toEqual([]);
  const wrong = findings.filter(
    ({ succeeded, time, memory, unsafe }) =>
      succeeded === 0 ||
      time[0] > TIME_FACTOR_MAX ||
      memory[0] > MEMORY_FACTOR_MAX ||
      unsafe !== null,
  );
  expect(wrong, `seed ${seed}`).toEqual([]);
}, 3_600_000);
