import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { requireDigest } from "./found-digest.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** TDIGEST.INFO key */
export const tdigestInfo: ReadCommand = {
  kind: "read",
  name: "tdigest.info",
  summary: "Returns information about a t-digest",
  differs: "reads do not merge nodes, because reads never modify data",
  complexity: "O(1)",
  since: "2.4.0",
  group: "probabilistic",
  arity: 2,
  flags: ["readonly", "fast"],
  categories: ["read", "fast"],
  keySpecs: READ_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY],
  cost: basicCost,
  run: runInfo,
};

/** What RedisBloom takes besides the nodes. */
const DIGEST_BYTES = 80;
const NODE_BYTES = 16;

function runInfo(context: KeyContext): void {
  const { reply } = context;
  const digest = requireDigest(context);
  if (digest === null) return;
  const facts: readonly (readonly [string, number])[] = [
    ["Compression", digest.compression],
    ["Capacity", digest.capacity],
    ["Merged nodes", digest.joined],
    ["Unmerged nodes", digest.others],
    ["Merged weight", digest.joinedWeight],
    ["Unmerged weight", digest.othersWeight],
    ["Observations", digest.weight],
    ["Total compressions", digest.joints],
    ["Memory usage", DIGEST_BYTES + NODE_BYTES * digest.capacity],
  ];
  reply.map(facts.length);
  for (const [name, value] of facts) {
    reply.simple(name);
    reply.integer(value);
  }
}
