import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { REDUCED_KEY } from "../sketch/key-specs.ts";
import { requireDigestToChange } from "./found-digest.ts";
import { basicCost } from "../costs.ts";
import { KEY } from "../key-specs.ts";

/** TDIGEST.RESET key */
export const tdigestReset: WriteCommand = {
  kind: "write",
  name: "tdigest.reset",
  summary: "Empties a t-digest",
  complexity: "O(1)",
  since: "2.4.0",
  group: "probabilistic",
  arity: 2,
  flags: ["write"],
  categories: ["write", "fast"],
  keySpecs: REDUCED_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY],
  cost: basicCost,
  run: runReset,
};

function runReset(context: WriteContext): void {
  const digest = requireDigestToChange(context);
  if (digest === null) return;
  digest.reset();
  context.changed(1, KeyEvent.Module, "tdigest.reset");
  context.reply.ok();
}
