/** `ferrite dev`: runs a whole cluster on this machine. */
import { resolve } from "node:path";
import type { FlagValue } from "@ferrite/node/config";
import { Command, InvalidArgumentError, Option } from "commander";
import { wholeNumber } from "../connection/connection-options.ts";
import { collectSet } from "../start/given-settings.ts";
import type { World } from "../world.ts";
import {
  BASE_PORT_DEFAULT,
  DATA_DIRECTORY_DEFAULT,
  LOCAL_NODES_MAX,
  NODE_COUNTS,
  NODES_DEFAULT,
} from "./plan.ts";
import { runCluster } from "./run-cluster.ts";

const EXAMPLES = `
Node 1 serves Redis clients on the base port, node 2 on the base port + 100, and so on. A node's TLS port is its Redis
port + 1, and its peer port is its Redis port + 10000. HTTP is on 8080 for port 6379 and shifts with it. Certificates are
created at the first start and renewed before they expire. Clients can use certs/client-dev.crt in the data directory.

With --shards, the nodes are numbered through all shards. A later start with a higher count adds shards and moves slots
to them.

FERRITE_* variables apply to every node, and --set overrides them. Variables that identify one node (its name, directory,
main ports, peers or certificates) are ignored and listed at startup.

Examples:
  $ ferrite dev                                  three nodes on 6379, 6479 and 6579
  $ ferrite dev --nodes 1                        one node
  $ ferrite dev --shards 2                       two shards of three nodes, for cluster clients
  $ ferrite dev --base-port 7379 --data-dir two  a second cluster beside the first
  $ ferrite dev --set maxmemory=1gb              with a setting for every node
  $ ferrite dev --set sentinel-port=26379        Sentinel on 26379, 26479 and 26579
  $ ferrite dev --set semantic-cache-port=3000   node 2 gets 3100, and so on`;

interface DevFlags {
  readonly nodes: string;
  readonly shards: number;
  readonly basePort: number;
  readonly dataDir: string;
  readonly tls: boolean;
  readonly set: readonly FlagValue[];
}

/** `finish` receives the exit status. */
export function devCommand(world: World, finish: (code: number) => void): Command {
  return new Command("dev")
    .description("start a local cluster for development")
    .addOption(
      new Option("--nodes <count>", "number of nodes in each shard")
        .choices(NODE_COUNTS.map(String))
        .default(String(NODES_DEFAULT)),
    )
    .option(
      "--shards <count>",
      "number of shards; 1 is an unsharded cluster",
      wholeNumber(LOCAL_NODES_MAX),
      1,
    )
    .option("--base-port <port>", "the Redis port of the first node", parsePort, BASE_PORT_DEFAULT)
    .option(
      "--data-dir <path>",
      "directory for data, certificates and logs",
      DATA_DIRECTORY_DEFAULT,
    )
    .option("--no-tls", "disable the TLS port for clients")
    .option("--set <name=value>", "a setting for every node (repeatable)", collectSet, [])
    .addHelpText("after", EXAMPLES)
    .action(async (flags: DevFlags) => {
      const dataDirectory = resolve(world.workingDirectory, flags.dataDir);
      const options = { ...flags, nodes: Number(flags.nodes), dataDirectory, settings: flags.set };
      finish(await runCluster(options, world));
    });
}

function parsePort(text: string): number {
  const port = Number(text);
  if (!/^\d+$/.test(text) || port < 1 || port > 65_535) {
    throw new InvalidArgumentError("It must be a port from 1 to 65535.");
  }
  return port;
}
