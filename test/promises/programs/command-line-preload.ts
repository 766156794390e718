/**
 * Preloaded into `ferrite`, which then prints its commands, arguments and options as JSON instead of running. The help
 * text would omit hidden options.
 */
import { createRequire } from "node:module";
import { pathToFileURL } from "node:url";

/** The parts of commander that are read here. */
interface CommandTree {
  name(): string;
  readonly registeredArguments: readonly {
    name(): string;
    readonly required: boolean;
    readonly variadic: boolean;
  }[];
  readonly options: readonly {
    readonly short?: string;
    readonly long?: string;
    readonly required: boolean;
    readonly argChoices?: readonly string[];
  }[];
  readonly commands: readonly CommandTree[];
}

export interface PrintedCommand {
  readonly name: string;
  readonly arguments: string;
  readonly options: readonly string[];
}

const script = process.argv[1];
const commander = pathToFileURL(createRequire(script).resolve("commander")).href;
const { Command } = (await import(commander)) as { Command: { prototype: object } };
Object.assign(Command.prototype, {
  parseAsync(this: CommandTree): never {
    process.stdout.write(JSON.stringify(describe(this, "")));
    process.exit(0);
  },
});

function describe(command: CommandTree, above: string): PrintedCommand[] {
  const name = `${above}${command.name()}`;
  const words = command.registeredArguments.map((argument) => {
    const word = `${argument.name()}${argument.variadic ? "..." : ""}`;
    return argument.required ? `<${word}>` : `[${word}]`;
  });
  const own = {
    name,
    arguments: words.join(" "),
    options: command.options.flatMap(describeOption),
  };
  return [own, ...command.commands.flatMap((child) => describe(child, `${name} `))];
}

/** Lists every spelling of an option, with each allowed value if it has choices. */
function describeOption(option: CommandTree["options"][number]): string[] {
  const flags = [option.short, option.long].filter((flag) => flag !== undefined);
  if (!option.required) return flags;
  const values = option.argChoices ?? ["<value>"];
  return flags.flatMap((flag) => values.map((value) => `${flag} ${value}`));
}
