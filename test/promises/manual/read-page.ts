/** Does what a page of the manual shows, from top to bottom, as a reader would who types every line. */
import { brokenWord } from "./broken-word.ts";
import type { Answer, Machine } from "./machine.ts";
import { shownCommands, type ShownCommand } from "./shown-commands.ts";

/** What the text around a command says, and its reader knows. */
export interface Scene {
  /** The command can not be run here, for this reason. */
  readonly notRun?: string;
  /** Typed before it. */
  readonly before?: string;
  /** Typed after it, to check what the text promises. */
  readonly after?: string;
  /** It goes on until it is stopped; it has begun when it has printed this. */
  readonly printsWhenBegun?: string;
  /** What is typed when it asks. It has a terminal then. */
  readonly answers?: string;
  /** It ends with an exit status other than 0, as the page says. */
  readonly isRefused?: boolean;
}

export interface Reader {
  /** None of its commands can be run here, for this reason. */
  readonly notRun?: string;
  /** Typed first: what the page takes for granted. */
  readonly has?: string;
  /** Programs that this machine lacks, and why: what begins with one of them runs only if it has a scene. */
  readonly lacks?: Readonly<Record<string, string>>;
  /** By the command, as typed. */
  readonly scenes?: Readonly<Record<string, Scene>>;
}

const COMMAND_TIMEOUT_MS = 300_000;

/** What is wrong with the page, a sentence each; empty when every command does what the page says. */
export async function readPage(machine: Machine, page: string, reader: Reader): Promise<string[]> {
  if (reader.notRun !== undefined) return [];
  const problems: string[] = [];
  const { has = "", lacks = {}, scenes = {} } = reader;
  const prepared = await machine.run(has, COMMAND_TIMEOUT_MS);
  if (prepared.exitCode !== 0) {
    return [`what the reader has can not be had: ${prepared.output}${prepared.errorOutput}`];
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
  return [...problems, ...leftOver.map((text) => `is not on the page any more: ${text}`)];
}

async function problemOf(
  machine: Machine,
  { text, comment }: ShownCommand,
  scene: Scene,
): Promise<string | null> {
  if (scene.notRun !== undefined) return null;
  if (scene.before !== undefined) {
    const before = await machine.run(scene.before, COMMAND_TIMEOUT_MS);
    if (before.exitCode !== 0) return `before it: ${before.output}${before.errorOutput}`;
  }
  const answer = await machine.run(asTyped(text, scene), COMMAND_TIMEOUT_MS);
  const problem = scene.isRefused === true ? refusalMissing(answer) : brokenWord(comment, answer);
  if (problem !== null || scene.after === undefined) return problem;
  const after = await machine.run(scene.after, COMMAND_TIMEOUT_MS);
  return after.exitCode === 0 ? null : `after it: ${after.output}${after.errorOutput}`;
}

function refusalMissing({ exitCode, output }: Answer): string | null {
  return exitCode === 0 ? `was not refused: ${output}` : null;
}

/** The command for a shell that has no person before it. */
function asTyped(text: string, { answers, printsWhenBegun }: Scene): string {
  if (answers !== undefined) {
    // A terminal has a width, and the key that ends a line there is a carriage return.
    const typed = `printf '%s\\r' ${quoted(answers)}`;
    return `${typed} | script -qec ${quoted(`stty columns 80; ${text}`)} /dev/null`;
  }
  // `begin` is a function of shell.sh.
  return printsWhenBegun === undefined ? text : `begin ${quoted(printsWhenBegun)} ${quoted(text)}`;
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", `'\\''`)}'`;
}
