import { expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import { commandsIn } from "../../../src/engine/commands/builders.ts";
import type { CommandSpec } from "../../../src/engine/commands/command.ts";
import * as connectionCommands from "../../../src/server/commands/connection/index.ts";
import * as listCommands from "../../../src/engine/commands/list/index.ts";
import { inOneShape } from "../../../src/engine/commands/registry/one-shape.ts";

function withParts(spec: CommandSpec): readonly CommandSpec[] {
  if (spec.kind !== "container") return [spec];
  return [spec, ...spec.subcommands, ...(spec.bare === undefined ? [] : [spec.bare])];
}

it("all entries of the command table have the same fields in the same order", () => {
  const all = createCommandTable().commands.flatMap(withParts);
  expect(all.length).toBeGreaterThan(400);
  expect(new Set(all.map((spec) => Object.keys(spec).join())).size).toBe(1);
});

it("inOneShape, which gives all commands the same object layout, keeps the values of a command's fields", () => {
  const written = commandsIn(connectionCommands, listCommands);
  expect(written.map(inOneShape)).toEqual(written);
});
