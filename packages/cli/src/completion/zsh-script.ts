/** Generates the completion script for zsh: one function per command, based on `_arguments`. */
import {
  allCommands,
  type CommandFacts,
  type Completed,
  type OptionFacts,
} from "./command-tree.ts";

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
    const rest = operands.kind === "nothing" ? [] : [`'*: :${action(operands)}'`];
    return `${functionName(path)}() {\n  _arguments -S ${[...specs, ...rest].join(" \\\n    ")}\n}`;
  }
  const named = commands.map((child) => quoted(`${escaped(child.name)}:${child.about}`));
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
  const follows = value === null ? "" : `${separator} :${action(value)}`;
  const others = flags.length > 1 ? `(${flags.join(" ")})` : "";
  return flags.map((flag) => quoted(`${others}${flag}[${escaped(about)}]${follows}`));
}

function action(value: Completed): string {
  if (value.kind === "words") return `(${value.words.join(" ")})`;
  return { nothing: " ", files: "_files", directories: "_files -/" }[value.kind];
}

function functionName(path: string): string {
  return `_${path.replaceAll(/[ -]/g, "_")}`;
}

/** Escapes the characters that are special to `_arguments` and `_describe`. */
function escaped(text: string): string {
  return text.replaceAll(/[\\:[\]]/g, "\\$&");
}

function quoted(text: string): string {
  return `'${text.replaceAll("'", "'\\''")}'`;
}
