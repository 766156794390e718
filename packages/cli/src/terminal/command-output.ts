/** Formats Commander's output: help wrapped to the terminal's width, and errors with advice. */
import type { Command } from "commander";
import type { World } from "../world.ts";

/** Commander's own default without a terminal. */
const HELP_COLUMNS = 80;

/** Makes every command write through `world`, and throw where Commander would exit. */
export function configureOutput(command: Command, world: World, parents = ""): void {
  const path = `${parents}${command.name()}`;
  const { columns } = world.style;
  command
    .exitOverride()
    .showHelpAfterError(`Run \`${path} --help\` for usage.`)
    .configureOutput({
      writeOut: (text) => {
        world.print(wrapProse(text, columns === Infinity ? HELP_COLUMNS : columns).trimEnd());
      },
      writeErr: (text) => world.complain(text.replace(/\n$/, "")),
      outputError: (text, write) => write(`${text}${misplacedOptionAdvice(command, path, text)}`),
    });
  for (const child of command.commands) configureOutput(child, world, `${path} `);
}

/** Advice for an option that was put before its subcommand. Empty for other errors. */
function misplacedOptionAdvice(command: Command, path: string, errorText: string): string {
  const flag = /unknown option '(--[^'=]+)/.exec(errorText)?.[1];
  const owner = flag === undefined ? null : ownerBelow(command, path, flag, command.args);
  return owner === null ? "" : `Put the option after the command: \`${owner} ${flag} ...\`\n`;
}

/**
 * Finds the subcommand that has the option. It prefers those on the command line, because several may have an option of
 * that name.
 */
function ownerBelow(
  command: Command,
  path: string,
  flag: string,
  words: readonly string[],
): string | null {
  const named = command.commands.filter((child) => words.includes(child.name()));
  for (const child of named.length > 0 ? named : command.commands) {
    const childPath = `${path} ${child.name()}`;
    if (child.options.some(({ long }) => long === flag)) return childPath;
    const owner = ownerBelow(child, childPath, flag, words);
    if (owner !== null) return owner;
  }
  return null;
}

/** Rewraps paragraphs. Indented lines, such as lists and examples, are kept. */
export function wrapProse(text: string, columns: number): string {
  return text.replaceAll(/^\S.*(?:\n\S.*)*/gm, (paragraph) => {
    const lines: string[] = [];
    let line = "";
    for (const word of paragraph.split(/\s+/)) {
      const longer = line === "" ? word : `${line} ${word}`;
      if (longer.length > columns && line !== "") {
        lines.push(line);
        line = word;
      } else {
        line = longer;
      }
    }
    return [...lines, line].join("\n");
  });
}
