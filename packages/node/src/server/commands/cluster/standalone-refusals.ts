/** Refuses the commands of Redis Cluster on a standalone port. */
import type { EdgeCommand } from "../../../engine/commands/command.ts";
import { UNSUPPORTED_COMMANDS } from "../../../engine/commands/registry/unsupported-commands.ts";
import type { Argv } from "../../../engine/resp/argv.ts";
import type { LaterContext, NodeCommand } from "../edge-command.ts";
import { presentedMode, presentsCluster, type Parties } from "../presentation.ts";

const CLUSTER_DISABLED = "ERR This instance has cluster support disabled";

/** Returns a command that replies like a standalone Redis, except on a cluster port. */
export function onlyInClusterMode(command: EdgeCommand): EdgeCommand {
  const { run } = command as NodeCommand;
  return {
    ...command,
    run: (context: LaterContext) => {
      if (presentsCluster(context)) return run(context);
      context.server.misdirectedClients.refused(context.client, command.name);
      context.reply.error(CLUSTER_DISABLED);
    },
  };
}

/** The error on a standalone port for a subcommand of CLUSTER that only Redis has. Null for other requests and ports. */
export function unsupportedClusterRefusal(parties: Parties, argv: Argv): string | null {
  if (argv.count < 2 || !argv.isWord(0, "CLUSTER")) return null;
  const isKnown = UNSUPPORTED_COMMANDS.some(
    ([name]) =>
      name.startsWith("cluster|") && argv.isWord(1, name.slice("cluster|".length).toUpperCase()),
  );
  return isKnown && presentedMode(parties) === "standalone" ? CLUSTER_DISABLED : null;
}
