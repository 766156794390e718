/** Generates the completion script for bash 4.4 or later. */
import { allCommands, type CommandFacts, type Completed } from "./command-tree.ts";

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
