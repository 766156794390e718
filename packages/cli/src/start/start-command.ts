/** `ferrite start`: one node, from flags, environment and a file. */
import { Command, InvalidArgumentError, Option } from "commander";
import type { World, Finish } from "../world.ts";
import { readSettings, addSettingOptions } from "./given-settings.ts";

const EXAMPLES = `
Settings come from flags, then FERRITE_* variables (peer-port is FERRITE_PEER_PORT), then the file, then defaults.

Examples:
  $ ferrite start                                      a single-node cluster on port 6379
  $ ferrite start ferrite.conf --port 7000             a configuration file, with one setting overridden
  $ ferrite start --node-name n1 --peers n1=10.0.0.1:16379,n2=10.0.0.2:16379,n3=10.0.0.3:16379 \\
      --peer-bind 0.0.0.0 --peer-tls-cert-file certs/n1.crt --peer-tls-key-file certs/n1.key \\
      --peer-tls-ca-cert-file certs/ca.crt             one of three nodes`;

export function startCommand(world: World, finish: Finish): Command {
  const command = new Command("start").description("start one node");
  command.argument("[file]", "configuration file in redis.conf syntax (or FERRITE_CONFIG)");
  command.option("--config <file>", "the configuration file, as an option");
  // `ferrite dev` passes the number of its nodes, which share the machine's memory.
  command.addOption(new Option("--local-nodes <count>").argParser(nodeCount).hideHelp());
  addSettingOptions(command);
  command.addHelpText("after", EXAMPLES);
  command.action(async (file: string | undefined, options: Readonly<Record<string, unknown>>) => {
    if (file !== undefined && options["config"] !== undefined) {
      command.error(`error: the configuration file is given twice: ${file} and --config`);
    }
    const { config, warnings, given } = readSettings(world, {
      ...options,
      config: file ?? options["config"],
    });
    const supervised = options["supervised"] === true;
    // Imported after the settings are validated, because it loads the whole server.
    const { runNode } = await import("./start-node.ts");
    finish(await runNode({ config, warnings, supervised, given }, world));
  });
  return command;
}

function nodeCount(text: string): number {
  if (!/^[1-9]\d{0,2}$/.test(text)) throw new InvalidArgumentError("It must be from 1 to 999.");
  return Number(text);
}
