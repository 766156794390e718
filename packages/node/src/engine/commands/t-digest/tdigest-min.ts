import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { READ_KEY } from "../sketch/key-specs.ts";
import { requireDigest } from "./found-digest.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** TDIGEST.MIN key */
export const tdigestMin: ReadCommand = {
  kind: "read",
  name: "tdigest.min",
  summary: "Returns the smallest value of a t-digest",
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
  run: runMin,
};

function runMin(context: KeyContext): void {
  const digest = requireDigest(context);
  if (digest !== null) context.reply.double(digest.weight === 0 ? NaN : digest.min);
}
