/** Extracts the commands and options for shell completion from the program, exactly as its help shows them. */
import type { Argument, Command, Option } from "commander";

/** The candidates for completing a value. */
export type Completed =
  | { readonly kind: "nothing" }
  | { readonly kind: "files" }
  | { readonly kind: "directories" }
  | { readonly kind: "words"; readonly words: readonly string[] };

export interface OptionFacts {
  /** `-w`, `--watch`. */
  readonly flags: readonly string[];
  readonly about: string;
  /** Null if the option takes no value. */
  readonly value: Completed | null;
  readonly isValueOptional: boolean;
}

export interface CommandFacts {
  /** `ferrite user set`. */
  readonly path: string;
  readonly name: string;
  readonly aliases: readonly string[];
  readonly about: string;
  readonly options: readonly OptionFacts[];
  readonly commands: readonly CommandFacts[];
  /** The completion of positional arguments. */
  readonly operands: Completed;
}

const DIRECTORY = /\b(?:directory|folder|dir)\b/;
const FILE = /\b(?:files?|paths?|backup|target)\b/;

export function commandTree(command: Command, parents = ""): CommandFacts {
  const path = `${parents}${command.name()}`;
  const help = command.createHelp();
  const operands = command.registeredArguments.map(operandOf);
  return {
    path,
    name: command.name(),
    aliases: command.aliases(),
    about: firstSentence(command.description()),
    options: help.visibleOptions(command).map(optionFacts),
    commands: command.commands.map((child) => commandTree(child, `${path} `)),
    operands: operands.find(({ kind }) => kind !== "nothing") ?? { kind: "nothing" },
  };
}

/** The command and all its descendants. */
export function allCommands(command: CommandFacts): readonly CommandFacts[] {
  return [command, ...command.commands.flatMap(allCommands)];
}

function optionFacts(option: Option): OptionFacts {
  const { short, long, description, required, optional, argChoices } = option;
  const placeholder = /^[^<[]*[<[](.*)[>\]]/.exec(option.flags)?.[1] ?? "";
  return {
    flags: [short, long].filter((flag) => flag !== undefined),
    about: firstSentence(description),
    value: required || optional ? completed(placeholder, argChoices, long) : null,
    isValueOptional: optional,
  };
}

function operandOf(argument: Argument): Completed {
  return completed(argument.name(), argument.argChoices);
}

/** Infers the kind of a value from its name in the help: `<file>`, `<directory>`, or `--data-dir <path>`. */
function completed(
  placeholder: string,
  choices: readonly string[] | undefined,
  flag = "",
): Completed {
  if (choices !== undefined) return { kind: "words", words: choices };
  if (DIRECTORY.test(`${flag} ${placeholder}`)) return { kind: "directories" };
  return FILE.test(placeholder) ? { kind: "files" } : { kind: "nothing" };
}

function firstSentence(text: string): string {
  return text.split(/\n|\. /)[0] ?? "";
}
