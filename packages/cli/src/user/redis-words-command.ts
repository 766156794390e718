/** A subcommand whose arguments go to the server. They are ACL rules or a command, and may start with a hyphen. */
import { closestName } from "@ferrite/node/config";
import { Command, type Option, type ParseOptionsResult } from "commander";

const RULE =
  "\n" +
  "Options can appear anywhere. Arguments that start with - but are not options, and all " +
  "arguments after --, go to the server.";

export class RedisWordsCommand extends Command {
  constructor(name: string) {
    super(name);
    this.addHelpText("after", RULE);
  }

  /**
   * Commander treats everything after the first unknown option as unknown. Here an unknown option is an ordinary
   * argument.
   */
  override parseOptions(args: string[]): ParseOptionsResult {
    const options: string[] = [];
    const words: string[] = [];
    for (let at = 0; at < args.length; at++) {
      const arg = args[at] ?? "";
      if (arg === "--") {
        words.push(...args.slice(at + 1));
        break;
      }
      if (arg === "--help" || arg === "-h") return { operands: [], unknown: [arg] };
      const option = this.options.find((known) => takes(known, arg));
      if (option === undefined) {
        this.#rejectMisspelledOption(arg);
        words.push(arg);
        continue;
      }
      options.push(arg);
      const value = args[at + 1];
      if (!option.required || arg.includes("=") || value === undefined) continue;
      options.push(value);
      at++;
    }
    super.parseOptions(options);
    return { operands: words, unknown: [] };
  }

  /**
   * Rejects a misspelled option: `--prot 7379` would become a server argument, and the request would go to the wrong
   * cluster.
   */
  #rejectMisspelledOption(arg: string): void {
    if (!arg.startsWith("--")) return;
    const [flag = ""] = arg.split("=");
    const names = this.options.flatMap(({ long }) => (long === undefined ? [] : [long.slice(2)]));
    const name = closestName(flag.slice(2), names);
    if (name === null) return;
    const rule = "Put -- before a server argument that looks like an option.";
    this.error(`error: unknown option '${flag}' (did you mean --${name}?)\n${rule}`);
  }
}

/** Matches `--port` and, for an option with a value, `--port=6479`. */
function takes({ short, long, required }: Option, arg: string): boolean {
  return arg === short || arg === long || (required && arg.startsWith(`${long}=`));
}
