import { ValueType } from "@ferrite/storage";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY } from "../sketch/key-specs.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { DEFAULT_COMPRESSION, Digest } from "./digest.ts";
import { readCompression, storeDigest } from "./found-digest.ts";
import { digestCreateCost } from "./costs.ts";
import { KEY } from "../key-specs.ts";

/** TDIGEST.CREATE key [COMPRESSION compression] */
export const tdigestCreate: WriteCommand = {
  kind: "write",
  name: "tdigest.create",
  summary: "Creates an empty t-digest",
  differs: "a digest is limited to 64 MiB",
  complexity: "O(1)",
  since: "2.4.0",
  group: "probabilistic",
  arity: -2,
  flags: ["write", "denyoom"],
  categories: ["write", "fast"],
  keySpecs: GROWN_KEY,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    KEY,
    { name: "compression", type: "integer", token: "COMPRESSION", flags: ["optional"] },
  ],
  grows: "anyhow",
  cost: digestCreateCost,
  run: runCreate,
};

function runCreate(context: WriteContext): void {
  const { argv, reply } = context;
  if (argv.count !== 2 && argv.count !== 4) {
    reply.error(wrongArityText(tdigestCreate));
    return;
  }
  const ref = findOfType(context, 1, ValueType.TDigest);
  if (ref === OTHER_TYPE) return;
  if (ref !== 0) {
    reply.error("ERR T-Digest: key already exists");
    return;
  }
  const compression = compressionOf(argv);
  if (typeof compression === "string") {
    reply.error(compression);
    return;
  }
  const draft = Digest.draft(context, compression);
  if (draft === null) {
    reply.error(`ERR T-Digest: allocation failed: ${TOO_LARGE}`);
    return;
  }
  storeDigest(context, draft.bytes);
  context.changed(1, KeyEvent.Module, "tdigest.create");
  reply.ok();
}

/** Or an error text. */
function compressionOf(argv: Argv): number | string {
  if (argv.count === 2) return DEFAULT_COMPRESSION;
  return argv.isWord(2, "COMPRESSION") ? readCompression(argv, 3) : "ERR T-Digest: wrong keyword";
}
