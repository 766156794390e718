/** `ferrite init`: writes the folders from which the machines of a cluster are installed. */
import { Command } from "commander";
import type { World } from "../world.ts";
import type { InitFlags } from "./cluster-folder.ts";

const NOTES = `
A machine is NAME=ADDRESS. After commas, add region=NAME, shard=NUMBER or further host names for its certificate. Machines in another
region than the first one become a standby. Run the command again to add machines; existing settings, keys and passwords are kept.

In this folder, the other commands connect to the cluster as its administrator.

Examples:
  $ ferrite init node1=10.0.0.1 node2=10.0.0.2 node3=10.0.0.3
  $ ferrite init node4=10.0.0.4,cache.example.org
  $ ferrite init west1=10.1.0.1,region=west west2=10.1.0.2,region=west west3=10.1.0.3,region=west
  $ ferrite init                                    copy renewed certificates into the machines' folders`;

export function initCommand(world: World): Command {
  return new Command("init")
    .description("write the configuration, certificates and services for the machines of a cluster")
    .argument("[machines...]", "NAME=ADDRESS[,region=NAME][,shard=NUMBER][,HOST...]")
    .option(
      "--backups <target>",
      "where backups go: a directory on the machines, or s3://bucket/prefix/ (default: /var/lib/ferrite-backups)",
    )
    .option("--ca-passphrase-file <file>", "encrypt or open the CA keys with this passphrase")
    .addHelpText("after", NOTES)
    .action(async (machines: readonly string[], flags: InitFlags) => {
      // The certificate library is slow to load.
      const { initialize } = await import("./cluster-folder.ts");
      await initialize(world, machines, flags);
    });
}
