/**
 * Programs written for the latest release keep working. `record.ts` recorded that release's public interface and the output of its
 * sample programs.
 */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { findProgram } from "../../e2e/harness/program.ts";
import { LATEST_RELEASE } from "../releases/released-program.ts";
import { lossesSince, type Surface } from "./surface.ts";
import { surveySettings } from "./survey-settings.ts";
import { runOnNewCluster, surveyOffers, type Survey } from "./survey.ts";

const ROOT = join(import.meta.dirname, "../../..");

/** Intended changes to the public interface. Each key is the message that reports a change, and its value is the reason. */
const CORRECTED: Readonly<Record<string, string>> = Object.fromEntries(
  [
    'the command "ferrite.import|apply" has categories "@dangerous @slow @write" and not "@slow @write"',
    'the command "ferrite.import|begin" has flags "admin noscript" and not "noscript write"',
    'the command "ferrite.import|begin" has categories "@admin @dangerous @slow" and not "@slow @write"',
  ].map((change) => [change, "any user that could write could keep expired keys in memory"]),
);

/** The tools that the programs need besides `ferrite`. */
const missing = ["redis-cli", "curl"].filter((name) => findProgram(name) === null);
const canRun = missing.length === 0 || process.env["CI"] === "true";

let currentInterface: Surface;
beforeAll(async () => {
  if (canRun) currentInterface = await surveyOffers(ROOT);
});

describe.skipIf(!canRun)("Programs of the latest release", () => {
  const folder = join(import.meta.dirname, LATEST_RELEASE);
  const recorded = JSON.parse(readFileSync(join(folder, "recorded.json"), "utf8")) as Survey;
  let today: Survey;
  beforeAll(async () => {
    const surface = { ...currentInterface, ...surveySettings(ROOT, folder) };
    today = { surface, printed: await runOnNewCluster(folder, FERRITE) };
  });

  it("still find every command, option, setting, variable, route, metric and export of that release", () => {
    const losses = lossesSince(recorded.surface, today.surface);
    expect(losses.filter((loss) => !(loss in CORRECTED))).toEqual([]);
  });

  it.each(Object.keys(recorded.printed))("print the same output as recorded: %s", (name) => {
    expect(today.printed[name]).toEqual(recorded.printed[name]);
  });
});

describe("The comparison with a recorded interface", () => {
  const recorded: Surface = { command: { get: { arity: "2", words: ["A", "B"] } } };
  it.each([
    ["a removed name", { command: {} }, 'the command "get" is gone'],
    ["a removed category", {}, 'the command "get" is gone'],
    [
      "a changed property",
      { command: { get: { arity: "-2", words: ["A", "B"] } } },
      'the command "get" has arity "-2" and not "2"',
    ],
    [
      "a list that has lost an element",
      { command: { get: { arity: "2", words: ["B"] } } },
      'the command "get" has lost "A" of its words',
    ],
  ])("reports %s", (_, today: Surface, message) => {
    expect(lossesSince(recorded, today)).toEqual([message]);
  });

  it("does not report an addition", () => {
    const today = { command: { get: { arity: "2", words: ["A", "B", "C"] }, set: { arity: "3" } } };
    expect(lossesSince(recorded, today)).toEqual([]);
  });
});
