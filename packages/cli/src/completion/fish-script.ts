/** Generates the completion script for fish, with descriptions. */
import {
  allCommands,
  type CommandFacts,
  type Completed,
  type OptionFacts,
} from "./command-tree.ts";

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
${commands.flatMap((command) => entries(name, command)).join("\n")}`;
}

function entries(name: string, { path, options, commands, operands }: CommandFacts): string[] {
  const start = `complete -c ${name} -n "__${name}_at '${path}'"`;
  const children = commands.map((child) => `${start} -a ${child.name} -d ${quoted(child.about)}`);
  const words = commands.length > 0 ? "" : completion(operands);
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
  const what = value === null ? "" : completion(value);
  return `${names.join("")}${follows}${what} -d ${quoted(about)}`;
}

function completion(value: Completed): string {
  if (value.kind === "words") return ` -a '${value.words.join(" ")}'`;
  return { nothing: "", files: " -F", directories: " -a '(__fish_complete_directories)'" }[
    value.kind
  ];
}

function quoted(text: string): string {
  return `'${text.replaceAll("\\", "\\\\").replaceAll("'", "\\'")}'`;
}
