import { BASE_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand } from "../command.ts";
import { pubsubChannels } from "./pubsub-channels.ts";
import { pubsubHelp } from "./pubsub-help.ts";
import { pubsubNumpat } from "./pubsub-numpat.ts";
import { pubsubNumsub } from "./pubsub-numsub.ts";
import { pubsubShardchannels } from "./pubsub-shardchannels.ts";
import { pubsubShardnumsub } from "./pubsub-shardnumsub.ts";

/** PUBSUB */
export const pubsub: ContainerCommand = {
  kind: "container",
  name: "pubsub",
  summary: "A container for Pub/Sub introspection commands",
  complexity: "Depends on the subcommand",
  since: "2.8.0",
  group: "pubsub",
  arity: -2,
  needsLevel: BASE_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [
    pubsubChannels,
    pubsubHelp,
    pubsubNumpat,
    pubsubNumsub,
    pubsubShardchannels,
    pubsubShardnumsub,
  ],
};
