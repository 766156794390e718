/** Runs every command on a page of the manual, from top to bottom. */
import { manualMismatch } from "./manual-mismatch.ts";
import type { Answer, Machine } from "./machine.ts";
import { shownCommands, type ShownCommand } from "./shown-commands.ts";

/** Context for one command that the page gives only in prose. */
export interface Scene {
  /** The reason why the command cannot run here. */
  readonly notRun?: string;
  /** A command to run before it. */
  readonly before?: string;
  /** A command to run after it, which checks the page's claim. */
  readonly after?: string;
  /** For a command that runs until stopped, the output that shows it has started. */
  readonly printsWhenBegun?: string;
  /** Input for the command's prompt. The command then gets a terminal. */
  readonly answers?: string;
  /** The command is expected to exit with a nonzero status. */
  readonly isRefused?: boolean;
}

export interface Reader {
  /** The reason why none of the page's commands can run here. */
  readonly notRun?: string;
  /** The page runs the installed package, whose program is in `$INSTALLED`. */
  readonly needsPackage?: boolean;
  /** A setup script for the page's prerequisites. */
  readonly has?: string;
  /** Unavailable programs, each with the reason. A command that starts with one of them runs only if `scenes` has an entry for it. */
  readonly lacks?: Readonly<Record<string, string>>;
  /** The context of individual commands, by command text. */
  readonly scenes?: Readonly<Record<string, Scene>>;
}

const COMMAND_TIMEOUT_MS = 300_000;

/** Returns one message for each command that does not behave as the page says. */
export async function readPage(machine: Machine, page: string, reader: Reader): Promise<string[]> {
  if (reader.notRun !== undefined) return [];
  const problems: string[] = [];
  const { has = "", lacks = {}, scenes = {} } = reader;
  const prepared = await machine.run(has, COMMAND_TIMEOUT_MS);
  if (prepared.exitCode !== 0) {
    return [`the page's setup script failed: ${prepared.output}${prepared.errorOutput}`];
  }
  const commands = shownCommands(page);
  const unused = new Set(Object.keys(lacks));
  for (const command of commands) {
    const [program = ""] = command.text.split(/\s/, 1);
    unused.delete(program);
    if (program in lacks && !(command.text in scenes)) continue;
    const problem = await problemOf(machine, command, scenes[command.text] ?? {});
    if (problem !== null) problems.push(`line ${command.line}: ${command.text}: ${problem}`);
  }
  const shown = new Set(commands.map(({ text }) => text));
  const leftOver = [...Object.keys(scenes).filter((text) => !shown.has(text)), ...unused];
  return [
    ...problems,
    ...leftOver.map((text) => `listed in readers.ts but no longer on the page: ${text}`),
  ];
}

async function problemOf(
  machine: Machine,
  { text, comment }: ShownCommand,
  scene: Scene,
): Promise<string | null> {
  if (scene.notRun !== undefined) return null;
  if (scene.before !== undefined) {
    const before = await machine.run(scene.before, COMMAND_TIMEOUT_MS);
    if (before.exitCode !== 0)
      return `its "before" command failed: ${before.output}${before.errorOutput}`;
  }
  const result = await machine.run(asTyped(text, scene), COMMAND_TIMEOUT_MS);
  const problem =
    scene.isRefused === true ? refusalMissing(result) : manualMismatch(comment, result);
  if (problem !== null || scene.after === undefined) return problem;
  const after = await machine.run(scene.after, COMMAND_TIMEOUT_MS);
  return after.exitCode === 0
    ? null
    : `its "after" command failed: ${after.output}${after.errorOutput}`;
}

function refusalMissing({ exitCode, output }: Answer): string | null {
  return exitCode === 0 ? `was not refused: ${output}` : null;
}

/** Wraps a command so that it runs unattended. */
function asTyped(text: string, { answers, printsWhenBegun }: Scene): string {
  if (answers !== undefined) {
    // The terminal needs a width, and its lines end with a carriage return.
    const typed = `printf '%s\\r' ${quoted(answers)}`;
    return `${typed} | script -qec ${quoted(`stty columns 80; ${text}`)} /dev/null`;
  }
  // `begin` is a function of shell.sh.
  return printsWhenBegun === undefined ? text : `begin ${quoted(printsWhenBegun)} ${quoted(text)}`;
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
