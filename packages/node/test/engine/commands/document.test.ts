import { readFileSync, writeFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { createCommandTable } from "../../../src/server/commands/all-commands.ts";
import type { CommandSpec } from "../../../src/engine/commands/command.ts";
import { commandsMarkdown } from "../../../src/engine/commands/registry/document.ts";
import { UNSUPPORTED_COMMANDS } from "../../../src/engine/commands/registry/unsupported-commands.ts";
import { CommandTable } from "../../../src/engine/commands/registry/table.ts";

const PAGE = new URL("../../../../../docs/reference/commands.md", import.meta.url);
const table = createCommandTable();

/** Formats a command's name as it appears in commands.md. */
function shown(name: string): string {
  return `\`${name.toUpperCase().replace("|", " ")}\``;
}

describe("docs/reference/commands.md", () => {
  it("matches the command table (`pnpm pages` regenerates it)", () => {
    const wanted = commandsMarkdown(table);
    if (process.env["REWRITE"] === "1") writeFileSync(PAGE, wanted);
    expect(readFileSync(PAGE, "utf8")).toBe(wanted);
  });

  it("has one line for every command, including unsupported ones", () => {
    const lines = commandsMarkdown(table).split("\n");
    const known = table.commands.flatMap((command) =>
      command.kind === "container" ? command.subcommands : [command],
    );
    const absent = new Set(UNSUPPORTED_COMMANDS.map(([name]) => name));
    const names = [...known.map(({ name }) => name), ...absent].filter(
      (name) => !name.endsWith("|help") && !(name.includes("|") && absent.has(name.split("|")[0])),
    );
    expect(names.length).toBeGreaterThan(250);
    for (const name of names) {
      expect(
        lines.filter((line) => line.startsWith("| ") && line.split("|")[1].includes(shown(name))),
        name,
      ).toHaveLength(1);
    }
  });

  it("changes when a command is added, removed or marked as different from Redis", () => {
    const page = commandsMarkdown(table);
    const [first, ...others] = table.commands.filter((command) => command.kind !== "container");
    const renamed: CommandSpec = { ...first, name: "planted", differs: "says a|b" };
    const changed = commandsMarkdown(new CommandTable([...others, renamed]));
    const row = new RegExp(`^\\| [^|]*${shown(first.name)}`, "m");
    expect(page).toMatch(row);
    expect(changed).not.toMatch(row);
    expect(changed).toContain(`| ${shown("planted")} | says a\\|b |`);
  });
});
