/** `ferrite completion`: prints a shell completion script. */
import { Argument, Command, type Option } from "commander";
import type { World } from "../world.ts";

/** The candidates for completing a value. */
export type Completed =
  | { readonly kind: "nothing" }
  | { readonly kind: "files" }
  | { readonly kind: "directories" }
  | { readonly kind: "words"; readonly words: readonly string[] };

type OptionFacts = ReturnType<typeof optionFacts>;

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

/** Extracts the commands and options for shell completion from the program, exactly as its help shows them. */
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

function optionFacts(option: Option) {
  const { short, long, description, required, optional, argChoices } = option;
  const placeholder = /^[^<[]*[<[](.*)[>\]]/.exec(option.flags)?.[1] ?? "";
  return {
    /** `-w`, `--watch`. */
    flags: [short, long].filter((flag) => flag !== undefined),
    about: firstSentence(description),
    /** Null if the option takes no value. */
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

/** Generates the completion script for bash 4.4 or later. */
export function bashScript(root: CommandFacts): string {
  const commands = allCommands(root);
  const { name } = root;
  return `# Printed by \`${name} completion bash\`.
_${name}() {
  local path=${name} word=\${COMP_WORDS[COMP_CWORD]} before=\${COMP_WORDS[COMP_CWORD-1]} at
  COMPREPLY=()
  # --option=value comes as three words.
  if [[ $word == = ]]; then
    word=
  elif [[ $before == = ]]; then
    before=\${COMP_WORDS[COMP_CWORD-2]}
  fi
  for ((at = 1; at < COMP_CWORD; at++)); do
    case "$path \${COMP_WORDS[at]}" in
${lines(6, commands.flatMap(skippedValues))}
${lines(6, commands.flatMap(steps))}
    esac
  done
  case "$path $before" in
${lines(4, commands.flatMap(values))}
  esac
  case "$path" in
${lines(4, commands.map(words))}
  esac
}
_${name}_words() {
  mapfile -t COMPREPLY < <(compgen -W "$1" -- "$word")
}
_${name}_paths() {
  compopt -o filenames 2>/dev/null
  mapfile -t COMPREPLY < <(compgen "$1" -- "$word")
}
complete -F _${name} ${name}`;

  /** Skips the value of an option, which could be mistaken for a subcommand. */
  function skippedValues({ path, options }: CommandFacts): string[] {
    const taking = options.filter(
      ({ value, isValueOptional }) => value !== null && !isValueOptional,
    );
    return cases(
      path,
      taking.flatMap(({ flags }) => flags),
      "((at++))",
    );
  }

  /** The cases that descend from a command to a subcommand. */
  function steps({ path, commands: children }: CommandFacts): string[] {
    return children.flatMap((child) =>
      cases(path, [child.name, ...child.aliases], `path='${child.path}'`),
    );
  }

  function values({ path, options }: CommandFacts): string[] {
    return options.flatMap(({ flags, value, isValueOptional }) => {
      if (value === null || (isValueOptional && value.kind === "nothing")) return [];
      return cases(path, flags, `${completion(value)}return`);
    });
  }

  function words({ path, options, commands: children, operands }: CommandFacts): string {
    const flags = options.flatMap((option) => option.flags).join(" ");
    const names = children.map((child) => child.name).join(" ");
    const others = names === "" ? completion(operands) : `_${name}_words '${names}'; `;
    return `'${path}') if [[ $word == -* ]]; then _${name}_words '${flags}'; else ${others || ":; "}fi ;;`;
  }

  /** A shell command with its terminating semicolon, or an empty string. */
  function completion(value: Completed): string {
    if (value.kind === "words") return `_${name}_words '${value.words.join(" ")}'; `;
    return { nothing: "", files: `_${name}_paths -f; `, directories: `_${name}_paths -d; ` }[
      value.kind
    ];
  }
}

function cases(path: string, names: readonly string[], action: string): string[] {
  if (names.length === 0) return [];
  return [`${names.map((each) => `'${path} ${each}'`).join(" | ")}) ${action} ;;`];
}

function lines(indent: number, texts: readonly string[]): string {
  return texts.map((text) => " ".repeat(indent) + text).join("\n");
}

/** Generates the completion script for zsh: one function per command, based on `_arguments`. */
export function zshScript(root: CommandFacts): string {
  const { name } = root;
  return `#compdef ${name}
# Printed by \`${name} completion zsh\`.
${allCommands(root).map(commandFunction).join("\n")}
if [[ $funcstack[1] == _${name} ]]; then
  _${name} "$@"
else
  compdef _${name} ${name}
fi`;
}

function commandFunction(command: CommandFacts): string {
  const { path, options, commands, operands } = command;
  const specs = options.flatMap(optionSpecs);
  if (commands.length === 0) {
    const rest = operands.kind === "nothing" ? [] : [`'*: :${zshAction(operands)}'`];
    return `${functionName(path)}() {\n  _arguments -S ${[...specs, ...rest].join(" \\\n    ")}\n}`;
  }
  const named = commands.map((child) => zshQuoted(`${zshEscaped(child.name)}:${child.about}`));
  const branches = commands.map(
    (child) => `    ${[child.name, ...child.aliases].join("|")}) ${functionName(child.path)} ;;`,
  );
  return `${functionName(path)}() {
  local curcontext=$curcontext state line
  local -a commands=(
    ${named.join("\n    ")}
  )
  _arguments -C ${[...specs, "'1: :->command'", "'*:: :->words'"].join(" \\\n    ")}
  case $state in
    command) _describe command commands ;;
    words)
      case $line[1] in
${branches.map((branch) => `    ${branch}`).join("\n")}
      esac ;;
  esac
}`;
}

function optionSpecs({ flags, about, value, isValueOptional }: OptionFacts): string[] {
  const separator = isValueOptional ? "::" : ":";
  const follows = value === null ? "" : `${separator} :${zshAction(value)}`;
  const others = flags.length > 1 ? `(${flags.join(" ")})` : "";
  return flags.map((flag) => zshQuoted(`${others}${flag}[${zshEscaped(about)}]${follows}`));
}

function zshAction(value: Completed): string {
  if (value.kind === "words") return `(${value.words.join(" ")})`;
  return { nothing: " ", files: "_files", directories: "_files -/" }[value.kind];
}

function functionName(path: string): string {
  return `_${path.replaceAll(/[ -]/g, "_")}`;
}

/** Escapes the characters that are special to `_arguments` and `_describe`. */
function zshEscaped(text: string): string {
  return text.replaceAll(/[\\:[\]]/g, "\\$&");
}

function zshQuoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}

/** Generates the completion script for fish, with descriptions. */
export function fishScript(root: CommandFacts): string {
  const { name } = root;
  const commands = allCommands(root);
  const steps = commands.flatMap(({ path, commands: children }) =>
    children.flatMap((child) =>
      [child.name, ...child.aliases].map(
        (each) => `            case '${path} ${each}'\n                set path '${child.path}'`,
      ),
    ),
  );
  return `# Printed by \`${name} completion fish\`.
function __${name}_at --description 'Whether this command is being typed'
    set -l path ${name}
    for word in (commandline -opc)[2..]
        switch "$path $word"
${steps.join("\n")}
        end
    end
    test "$path" = "$argv[1]"
end
complete -c ${name} -f
${commands.flatMap((command) => fishEntries(name, command)).join("\n")}`;
}

function fishEntries(name: string, { path, options, commands, operands }: CommandFacts): string[] {
  const start = `complete -c ${name} -n "__${name}_at '${path}'"`;
  const children = commands.map(
    (child) => `${start} -a ${child.name} -d ${fishQuoted(child.about)}`,
  );
  const words = commands.length > 0 ? "" : fishValue(operands);
  return [
    ...children,
    ...(words === "" ? [] : [`${start}${words}`]),
    ...options.map((option) => `${start}${optionWords(option)}`),
  ];
}

function optionWords({ flags, about, value, isValueOptional }: OptionFacts): string {
  const names = flags.map((flag) =>
    flag.startsWith("--") ? ` -l ${flag.slice(2)}` : ` -s ${flag.slice(1)}`,
  );
  // `-r` requires a value. fish offers files for it unless `-f` is given.
  const isRequired = value !== null && !isValueOptional;
  const follows = isRequired ? ` -r${value.kind === "files" ? "" : " -f"}` : "";
  const what = value === null ? "" : fishValue(value);
  return `${names.join("")}${follows}${what} -d ${fishQuoted(about)}`;
}

function fishValue(value: Completed): string {
  if (value.kind === "words") return ` -a '${value.words.join(" ")}'`;
  return { nothing: "", files: " -F", directories: " -a '(__fish_complete_directories)'" }[
    value.kind
  ];
}

function fishQuoted(text: string): string {
  return `'${text.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`;
}

const SCRIPTS = { bash: bashScript, zsh: zshScript, fish: fishScript } as const;
type Shell = keyof typeof SCRIPTS;

const NOTES = `
To enable completion in new shells:
  $ echo 'source <(ferrite completion bash)' >> ~/.bashrc
  $ echo 'source <(ferrite completion zsh)' >> ~/.zshrc           after compinit
  $ ferrite completion fish > ~/.config/fish/completions/ferrite.fish

The script lists the commands of this version. If you save it to a file, regenerate it after an upgrade.`;

/** `program` is the root command. */
export function completionCommand(world: World, program: Command): Command {
  const shells = Object.keys(SCRIPTS);
  return new Command("completion")
    .addArgument(new Argument("<shell>", "the shell to generate the script for").choices(shells))
    .description("print a shell completion script")
    .addHelpText("after", NOTES)
    .action((shell: Shell) => {
      const script: (root: CommandFacts) => string = SCRIPTS[shell];
      world.print(script(commandTree(program)));
    });
}
