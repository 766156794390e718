/** `ferrite doctor`: reports problems with their causes and the commands that fix them. */
import { Command } from "commander";
import { withConnection, type ConnectionFlags } from "../connection/connection-options.ts";
import type { World, Finish } from "../world.ts";
import { diagnosis, diagnosisLines } from "./diagnosis.ts";

const EXAMPLES = `
Every member of every shard checks its own machine, and the results are compared. With --config, the command checks a stopped node
instead: its settings, this machine, its ports and its peers, as \`ferrite start\` would find them. Nothing is changed.

The exit status is 0 if there are no errors (with --strict, no warnings either), 1 if there are any, and 2 if nothing
could be checked.

Examples:
  $ ferrite doctor
  $ ferrite doctor --config /etc/ferrite/ferrite.conf      a node that does not start
  $ ferrite doctor --security                              the production security checklist
  $ ferrite doctor --json | jq '.results[] | select(.state == "error")'`;

interface DoctorFlags extends ConnectionFlags {
  readonly config?: string;
  readonly security: boolean;
  readonly strict: boolean;
  readonly verbose: boolean;
}

export function doctorCommand(world: World, finish: Finish): Command {
  return withConnection(new Command("doctor"))
    .description("diagnose a cluster or a node and suggest fixes")
    .option("--config <file>", "check a stopped node, using its configuration file")
    .option("--security", "check the nodes against the production security checklist", false)
    .option("--strict", "warnings count as errors in the exit status", false)
    .option("--verbose", "also show the checks that passed", false)
    .addHelpText("after", EXAMPLES)
    .action(async (flags: DoctorFlags, command: Command) => {
      const scope = flags.security ? "security" : "health";
      const { config: file } = flags;
      const filledIn = Object.keys(flags).filter(
        (name) => command.getOptionValueSource(name) === "config",
      );
      const results =
        file === undefined
          ? // Both modules load much of the server.
            await (
              await import("./examine-cluster.ts")
            ).examineCluster(world, flags, { scope, filledIn })
          : await (await import("./examine-file.ts")).examineFile(world, file, scope);
      const found = diagnosis(results);
      if (flags.json) world.print(JSON.stringify(found, null, 2));
      else for (const line of diagnosisLines(found, world, flags.verbose)) world.print(line);
      finish(found.healthy && !(flags.strict && found.counts.warning > 0) ? 0 : 1);
    });
}
