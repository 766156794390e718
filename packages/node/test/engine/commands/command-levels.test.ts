/**
 * The file `released-levels.txt` lists the commands of the latest release, grouped by the feature level that they need. It is
 * updated only when a release is made.
 */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import type { CommandSpec } from "../../../src/engine/commands/command.ts";
import { commandCatalogue } from "../../../src/engine/commands/registry/catalogue.ts";
import { FEATURE_LEVEL_MAX, RELEASED_LEVEL } from "../../../src/engine/feature-level.ts";

const TABLE = createCommandTable();
const CATALOGUE = commandCatalogue(TABLE);
const COMMANDS: readonly CommandSpec[] = TABLE.commands.flatMap((spec): CommandSpec[] =>
  spec.kind === "container"
    ? [spec, ...spec.subcommands, ...(spec.bare ? [spec.bare] : [])]
    : [spec],
);
const RELEASED = readFileSync(new URL("released-levels.txt", import.meta.url), "utf8")
  .trim()
  .split("\n\n")
  .flatMap((block) => {
    const [levels, ...lines] = block.split("\n");
    return lines.flatMap((line) => line.split(" ")).map((name) => ({ name, levels }));
  });
const RELEASED_NAMES = new Set(RELEASED.map(({ name }) => name));

/** The latest release refuses these commands in scripts, so scripts may use them only at a newer feature level. */
const NEW_IN_SCRIPTS = ["channels", "numpat", "numsub", "shardchannels", "shardnumsub"].map(
  (name) => `pubsub|${name}`,
);

describe("the feature level of a command", () => {
  it("is unchanged for every released command", () => {
    const today = COMMANDS.filter(({ name }) => RELEASED_NAMES.has(name));
    expect(today.map((spec) => `${spec.name} level=${spec.needsLevel ?? 0}`).toSorted()).toEqual(
      RELEASED.map(({ name, levels }) => `${name} ${levels}`).toSorted(),
    );
  });

  it("is higher than the latest release's level, but not higher than this version supports, if the command is new", () => {
    const wrong = COMMANDS.filter(({ name }) => !RELEASED_NAMES.has(name)).filter(
      ({ needsLevel = 0 }) => needsLevel <= RELEASED_LEVEL || needsLevel > FEATURE_LEVEL_MAX,
    );
    expect(wrong.map(({ name }) => name)).toEqual([]);
  });

  it.each(NEW_IN_SCRIPTS)(
    "is higher than the latest release's level if the command is %s and is called from a script",
    (name) => {
      expect(TABLE.byName(name)?.scriptsNeedLevel).toBeGreaterThan(RELEASED_LEVEL);
    },
  );

  it("is the same in the command catalogue that ACL rules use", () => {
    for (const { name, needsLevel = 0 } of COMMANDS)
      expect(CATALOGUE.find(name)?.needsLevel, name).toBe(needsLevel);
  });
});
