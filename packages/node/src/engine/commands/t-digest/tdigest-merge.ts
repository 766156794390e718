import { ValueType } from "@ferrite/storage";
import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { Argv } from "../../resp/argv.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { MERGED_KEYS } from "../sketch/key-specs.ts";
import { placeOf, readInteger } from "../sketch/options.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { Digest } from "./digest.ts";
import { OVERFLOW, readCompression, requireDigest, storeDigest } from "./found-digest.ts";
import { digestMergeCost } from "./costs.ts";

/** TDIGEST.MERGE destination numkeys source [source ...] [COMPRESSION compression] [OVERRIDE] */
export const tdigestMerge: WriteCommand = {
  kind: "write",
  name: "tdigest.merge",
  summary: "Merges t-digests into a new or existing t-digest",
  differs: "a digest is limited to 64 MiB",
  complexity: "O(N*M) for N digests of M centroids",
  since: "2.4.0",
  group: "probabilistic",
  arity: -4,
  flags: ["write", "denyoom", "movablekeys"],
  categories: ["write", "slow"],
  keySpecs: MERGED_KEYS,
  needsLevel: APPLICATIONS_LEVEL,
  arguments: [
    { name: "destination", type: "key", keySpecIndex: 0 },
    { name: "numkeys", type: "integer" },
    { name: "source", type: "key", keySpecIndex: 1, flags: ["multiple"] },
    { name: "compression", type: "integer", token: "COMPRESSION", flags: ["optional"] },
    { name: "override", type: "pure-token", token: "OVERRIDE", flags: ["optional"] },
  ],
  cost: digestMergeCost,
  run: runMerge,
};

const SOURCES_AT = 3;

interface Options {
  readonly count: number;
  /** Null: that of the destination, or the largest of the sources. */
  readonly compression: number | null;
  readonly isOverriding: boolean;
}

function runMerge(context: WriteContext): void {
  const { argv, reply } = context;
  // Before any key: the rules can not name them where their number is wrong.
  const options = readOptions(argv);
  if (typeof options === "string") {
    reply.error(options);
    return;
  }
  const ref = findOfType(context, 1, ValueType.TDigest);
  if (ref === OTHER_TYPE) return;
  const sources: Digest[] = [];
  for (let place = 0; place < options.count; place++) {
    const source = requireDigest(context, SOURCES_AT + place);
    if (source === null) return;
    sources.push(source);
  }
  const kept = ref === 0 || options.isOverriding ? null : Digest.at(context, ref);
  const compression =
    options.compression ??
    kept?.compression ??
    sources.reduce((most, source) => Math.max(most, source.compression), 0);
  const draft = Digest.draft(context, compression);
  if (draft === null) {
    reply.error(`ERR T-Digest: allocation of destination digest failed: ${TOO_LARGE}`);
    return;
  }
  const all = kept === null ? sources : [kept, ...sources];
  if (!all.every((source) => draft.digest.merge(source.centroids()))) {
    reply.error(OVERFLOW);
    return;
  }
  storeDigest(context, draft.bytes);
  context.changed(1, KeyEvent.Module, "tdigest.merge");
  reply.ok();
}

/** Or an error text. */
function readOptions(argv: Argv): Options | string {
  const count = readInteger(argv, 2);
  if (Number.isNaN(count)) return "ERR T-Digest: error parsing numkeys";
  if (count <= 0) return "ERR T-Digest: numkeys needs to be a positive integer";
  const first = SOURCES_AT + count;
  if (first > argv.count) return wrongArityText(tdigestMerge);
  const compressionAt = placeOf(argv, "COMPRESSION", first);
  const isOverriding = placeOf(argv, "OVERRIDE", first) > 0;
  if (compressionAt < 0) {
    if (first < argv.count && !isOverriding) return "ERR T-Digest: wrong keyword";
    return { count, compression: null, isOverriding };
  }
  if (compressionAt + 1 === argv.count) return wrongArityText(tdigestMerge);
  const compression = readCompression(argv, compressionAt + 1);
  return typeof compression === "string" ? compression : { count, compression, isOverriding };
}
