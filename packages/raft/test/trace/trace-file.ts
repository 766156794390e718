/**
 * A trace file:
 *
 *   # Prose that says what is about to happen and why.
 *   command line
 *   command line
 *   ----
 *   the recorded output
 *   (an empty line ends the block)
 */
import { commands } from "./commands/index.ts";
import { parseCommandLine } from "./command.ts";
import { TraceWorld } from "./world.ts";

/** Runs a trace's commands and returns the file with their actual output. */
export function replay(text: string): string {
  const world = new TraceWorld();
  const blocks = text.split(/\n\n+/).filter((block) => block.trim() !== "");
  return `${blocks.map((block) => replayBlock(world, block)).join("\n\n")}\n`;
}

function replayBlock(world: TraceWorld, block: string): string {
  const lines = block.split("\n").filter((line) => line !== "");
  const end = lines.indexOf("----");
  const given = end === -1 ? lines : lines.slice(0, end);
  const commandLines = given.filter((line) => !line.startsWith("#"));
  if (commandLines.length === 0) {
    return given.join("\n");
  }
  for (const commandLine of commandLines) {
    const { name, ...line } = parseCommandLine(commandLine);
    const command = commands.get(name);
    if (command === undefined) {
      throw new Error(`"${name}" is not a command`);
    }
    command(world, line);
  }
  const output = world.takeLines();
  return [...given, "----", ...(output.length > 0 ? output : ["ok"])].join("\n");
}
