import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { readNumber } from "../sketch/options.ts";
import { OVERFLOW, readArguments, requireDigestToChange } from "./found-digest.ts";
import { digestAddCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** TDIGEST.ADD key value [value ...] */
export const tdigestAdd: WriteCommand = {
  kind: "write",
  name: "tdigest.add",
  summary: "Adds values to a t-digest",
  complexity: "O(N) for N values",
  since: "2.4.0",
  group: "probabilistic",
  arity: -3,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [KEY, { name: "value", type: "double", flags: ["multiple"] }],
  cost: digestAddCost,
  run: runAdd,
};

function runAdd(context: WriteContext): void {
  const { argv, reply } = context;
  const digest = requireDigestToChange(context);
  if (digest === null) return;
  const values = readArguments(argv, readNumber, (value) => {
    if (Number.isNaN(value)) return "ERR T-Digest: error parsing val parameter";
    return Number.isFinite(value)
      ? null
      : "ERR T-Digest: val parameter needs to be a finite number";
  });
  if (typeof values === "string") {
    reply.error(values);
    return;
  }
  const isWhole = values.every((value) => digest.add(value));
  context.changed(1, KeyEvent.Module, "tdigest.add");
  if (isWhole) reply.ok();
  else reply.error(OVERFLOW);
}
