/** `ferrite completion`: prints a shell completion script. */
import { Argument, Command } from "commander";
import type { World } from "../world.ts";
import { bashScript } from "./bash-script.ts";
import { commandTree, type CommandFacts } from "./command-tree.ts";
import { fishScript } from "./fish-script.ts";
import { zshScript } from "./zsh-script.ts";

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
