import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { slotOf } from "../../shards/slots.ts";

/** CLUSTER KEYSLOT key */
export const clusterKeyslot: EdgeCommand = {
  kind: "edge",
  name: "cluster|keyslot",
  summary: "Returns the slot of a key",
  complexity: "O(N) where N is the number of bytes in the key",
  since: "3.0.0",
  group: "cluster",
  arity: 3,
  needsLevel: BASE_LEVEL,
  flags: ["stale"],
  categories: ["slow"],
  keySpecs: [],
  arguments: [{ name: "key", type: "string" }],
  run: ({ argv, reply }) => reply.integer(slotOf(argv.bytes(2))),
};
