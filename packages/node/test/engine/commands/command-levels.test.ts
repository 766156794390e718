/**
 * The file `released-levels.txt` lists the commands of the latest release, grouped by the feature level that they need. It is
 * updated only when a release is made.
 */
import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import type { CommandSpec } from "../../../src/engine/commands/command.ts";
import { commandCatalogue } from "../../../src/engine/commands/registry/catalogue.ts";
import { LEVEL_0_5 } from "../../../src/engine/feature-level.ts";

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

describe("the feature level of a command", () => {
  it("is unchanged for every released command", () => {
    const today = COMMANDS.filter(({ name }) => RELEASED_NAMES.has(name));
    expect(today.map((spec) => `${spec.name} level=${spec.needsLevel ?? 0}`).toSorted()).toEqual(
      RELEASED.map(({ name, levels }) => `${name} ${levels}`).toSorted(),
    );
  });

  it("is that of the next release if the command is new", () => {
    const wrong = COMMANDS.filter(({ name }) => !RELEASED_NAMES.has(name)).filter(
      ({ needsLevel }) => needsLevel !== LEVEL_0_5,
    );
    expect(wrong.map(({ name }) => name)).toEqual([]);
  });

  it("is the same in the command catalogue that ACL rules use", () => {
    for (const { name, needsLevel = 0 } of COMMANDS)
      expect(CATALOGUE.find(name)?.needsLevel, name).toBe(needsLevel);
  });
});
