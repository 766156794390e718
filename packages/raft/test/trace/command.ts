/** One line of a trace: a name, plain words, and key=value pairs. */
import type { TraceWorld } from "./world.ts";

export interface CommandLine {
  readonly words: readonly string[];
  readonly options: ReadonlyMap<string, string>;
}

/** A trace command. Each has a file in commands/, with an example in its comment. */
export type Command = (world: TraceWorld, line: CommandLine) => void;

export function parseCommandLine(text: string): CommandLine & { readonly name: string } {
  const [name = "", ...rest] = text.trim().split(/\s+/);
  const pairs = rest.filter((part) => part.includes("="));
  return {
    name,
    words: rest.filter((part) => !part.includes("=")),
    options: new Map(
      pairs.map((part) => [part.slice(0, part.indexOf("=")), part.slice(part.indexOf("=") + 1)]),
    ),
  };
}

/** Returns a required argument, and throws if it is missing. */
export function wordAt(line: CommandLine, position: number): string {
  const word = line.words[position];
  if (word === undefined) {
    throw new Error(`a word is missing at position ${position + 1}`);
  }
  return word;
}
