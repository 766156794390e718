/**
 * Programs that were written for a released version go on working. What each version offered was recorded with that
 * version by `record.ts`, together with what some programs of its time printed.
 */
import { readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { beforeAll, describe, expect, it } from "vitest";
import { atDepth } from "../../depth.ts";
import { FERRITE } from "../../e2e/harness/cluster.ts";
import { findProgram } from "../../e2e/harness/program.ts";
import { RELEASE_LEVELS } from "../releases/released-program.ts";
import { lossesSince, type Surface } from "./surface.ts";
import { surveySettings } from "./survey-settings.ts";
import { runOnNewCluster, surveyOffers, type Survey } from "./survey.ts";

const ROOT = join(import.meta.dirname, "../../..");
const RELEASES = readdirSync(import.meta.dirname, { withFileTypes: true })
  .filter((entry) => entry.isDirectory())
  .map((entry) => entry.name);

/** What was wrong then and is right now, by the sentence that tells of the loss, each with its reason. */
const CORRECTED: Readonly<Record<string, string>> = {
  'the command "zrank" has arity "-3" and not "3"':
    "it takes WITHSCORE too, as later versions of Redis do, and all that it took then",
  'the command "zrevrank" has arity "-3" and not "3"': "the same",
  'the command "ferrite.backup|stored" has arity "-3" and not "3"':
    "it also takes the interval of a log archive",
  'the settings "node.conf" has client-output-buffer-limit "normal 67108864 0 0 slave 0 0 0 pubsub 33554432 8388608 60" and not "normal 67108864 0 0 slave 0 0 0 pubsub 0 0 0"':
    "nobody could subscribe then; now the class has Redis' default",
  'the command line "ferrite backup verify" has arguments "<backup...>" and not "<backup>"':
    "it takes several backups, and one as before",
};

/** Whether a command has only joined a category that no release had, and that no existing ACL rule can therefore name. */
function isNewCategory(loss: string): boolean {
  const [, now, before] =
    /^the command \S+ has categories "([^"]*)" and not "([^"]*)"$/.exec(loss) ?? [];
  const added = ["@bloom", "@cuckoo", "@cms", "@topk", "@tdigest"];
  return (
    before !== undefined &&
    now
      ?.split(" ")
      .filter((name) => !added.includes(name))
      .join(" ") === before
  );
}

/** What the programs call besides `ferrite`. */
const missing = ["redis-cli", "curl"].filter((name) => findProgram(name) === null);
const canRun = missing.length === 0 || process.env["CI"] === "true";

it("knows what released versions offered", () => {
  expect(RELEASES.toSorted()).toEqual([
    "1e3d5e2",
    "3a89860",
    "7575496",
    "9a2ab65",
    "e527d27",
    "efd6799",
  ]);
});

let offers: Surface;
beforeAll(async () => {
  if (canRun) offers = await surveyOffers(ROOT);
});

/** The other folders are of commits between the releases. */
const tried = atDepth(Object.keys(RELEASE_LEVELS), RELEASES);

describe.skipIf(!canRun).each(tried)("Programs of %s", (release) => {
  const folder = join(import.meta.dirname, release);
  const then = JSON.parse(readFileSync(join(folder, "recorded.json"), "utf8")) as Survey;
  let today: Survey;
  beforeAll(async () => {
    const surface = { ...offers, ...surveySettings(ROOT, folder) };
    today = { surface, printed: await runOnNewCluster(folder, FERRITE) };
  });

  it("find every command, option, setting, variable, route, metric and export that they had", () => {
    const losses = lossesSince(then.surface, today.surface);
    expect(losses.filter((loss) => !(loss in CORRECTED) && !isNewCategory(loss))).toEqual([]);
  });

  it.each(Object.keys(then.printed))("print today what they printed then: %s", (name) => {
    expect(today.printed[name]).toEqual(then.printed[name]);
  });
});

describe("A loss is noticed", () => {
  const then: Surface = { command: { get: { arity: "2", words: ["A", "B"] } } };
  it.each([
    ["a thing that is gone", { command: {} }, 'the command "get" is gone'],
    ["a kind that is gone", {}, 'the command "get" is gone'],
    [
      "another fact",
      { command: { get: { arity: "-2", words: ["A", "B"] } } },
      'the command "get" has arity "-2" and not "2"',
    ],
    [
      "a shorter list",
      { command: { get: { arity: "2", words: ["B"] } } },
      'the command "get" has lost "A" of its words',
    ],
  ])("%s", (_, today: Surface, sentence) => {
    expect(lossesSince(then, today)).toEqual([sentence]);
  });

  it("and what is new is none", () => {
    const today = { command: { get: { arity: "2", words: ["A", "B", "C"] }, set: { arity: "3" } } };
    expect(lossesSince(then, today)).toEqual([]);
  });
});
