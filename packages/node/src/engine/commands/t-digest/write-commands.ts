/** The commands that create and change a t-digest. */
import { ValueType } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { write } from "../builders.ts";
import { basicCost } from "../costs.ts";
import type { WriteCommand, WriteContext } from "../command.ts";
import { KeyEvent } from "../key-event.ts";
import { findOfType, OTHER_TYPE } from "../lookup.ts";
import { wrongArityText } from "../registry/refusal.ts";
import { GROWN_KEY, MERGED_KEYS, REDUCED_KEY } from "../sketch/key-specs.ts";
import { placeOf, readNumber } from "../sketch/options.ts";
import { TOO_LARGE } from "../sketch/sketch-value.ts";
import { digestAddCost, digestCreateCost, digestMergeCost } from "./costs.ts";
import { DEFAULT_COMPRESSION, Digest } from "./digest.ts";
import {
  OVERFLOW,
  readArguments,
  readCompression,
  requireDigest,
  requireDigestToChange,
  storeDigest,
} from "./found-digest.ts";
import { integerAt } from "../arguments/integer.ts";

const T_DIGEST = { group: "probabilistic", since: "2.4.0" } as const;

export const tdigestCreate: WriteCommand = write("tdigest.create", T_DIGEST, {
  summary: "Creates an empty t-digest",
  differs: "a digest is limited to 64 MiB",
  flags: ["denyoom"],
  categories: ["fast"],
  keySpecs: GROWN_KEY,
  syntax: "key [COMPRESSION compression:integer]",
  grows: "anyhow",
  cost: digestCreateCost,
  run(context) {
    const { argv, reply } = context;
    if (argv.count !== 2 && argv.count !== 4) return reply.error(wrongArityText(tdigestCreate));
    const ref = findOfType(context, 1, ValueType.TDigest);
    if (ref === OTHER_TYPE) return;
    if (ref !== 0) return reply.error("ERR T-Digest: key already exists");
    const compression = compressionOf(argv);
    if (typeof compression === "string") return reply.error(compression);
    const draft = Digest.draft(compression);
    if (draft === null) return reply.error(`ERR T-Digest: allocation failed: ${TOO_LARGE}`);
    storeDigest(context, draft.bytes);
    context.changed(1, KeyEvent.Module, "tdigest.create");
    reply.ok();
  },
});

/** Returns an error text for invalid options. */
function compressionOf(argv: Argv): number | string {
  if (argv.count === 2) return DEFAULT_COMPRESSION;
  return argv.isWord(2, "COMPRESSION") ? readCompression(argv, 3) : "ERR T-Digest: wrong keyword";
}

export const tdigestAdd: WriteCommand = write("tdigest.add", T_DIGEST, {
  summary: "Adds values to a t-digest",
  complexity: "O(N) for N values",
  flags: ["denyoom"],
  categories: ["fast"],
  keySpecs: GROWN_KEY,
  syntax: "key value:double...",
  cost: digestAddCost,
  run(context) {
    const { argv, reply } = context;
    const digest = requireDigestToChange(context);
    if (digest === null) return;
    const values = readArguments(argv, readNumber, (value) => {
      if (Number.isNaN(value)) return "ERR T-Digest: error parsing val parameter";
      return Number.isFinite(value)
        ? null
        : "ERR T-Digest: val parameter needs to be a finite number";
    });
    if (typeof values === "string") return reply.error(values);
    const isWhole = values.every((value) => digest.add(value));
    context.changed(1, KeyEvent.Module, "tdigest.add");
    if (isWhole) reply.ok();
    else reply.error(OVERFLOW);
  },
});

export const tdigestReset: WriteCommand = write("tdigest.reset", T_DIGEST, {
  summary: "Empties a t-digest",
  categories: ["fast"],
  keySpecs: REDUCED_KEY,
  syntax: "key",
  cost: basicCost,
  run(context) {
    const digest = requireDigestToChange(context);
    if (digest === null) return;
    digest.reset();
    context.changed(1, KeyEvent.Module, "tdigest.reset");
    context.reply.ok();
  },
});

export const tdigestMerge: WriteCommand = write("tdigest.merge", T_DIGEST, {
  summary: "Merges t-digests into a new or existing t-digest",
  differs: "a digest is limited to 64 MiB",
  complexity: "O(N*M) for N digests of M centroids",
  flags: ["denyoom", "movablekeys"],
  keySpecs: MERGED_KEYS,
  syntax:
    "destination:key numkeys:integer source:key... [COMPRESSION compression:integer] [OVERRIDE]",
  cost: digestMergeCost,
  run: runMerge,
});

const SOURCES_AT = 3;

interface Options {
  readonly count: number;
  /** Null selects the destination's compression, or else the largest of the sources. */
  readonly compression: number | null;
  readonly isOverriding: boolean;
}

function runMerge(context: WriteContext): void {
  const { argv, reply } = context;
  // The arguments are validated before any key is read, because the ACL check cannot find the keys if their count is wrong.
  const options = readOptions(argv);
  if (typeof options === "string") return reply.error(options);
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
  const draft = Digest.draft(compression);
  if (draft === null)
    return reply.error(`ERR T-Digest: allocation of destination digest failed: ${TOO_LARGE}`);
  const all = kept === null ? sources : [kept, ...sources];
  if (!all.every((source) => draft.digest.merge(source.centroids()))) return reply.error(OVERFLOW);
  storeDigest(context, draft.bytes);
  context.changed(1, KeyEvent.Module, "tdigest.merge");
  reply.ok();
}

/** Returns an error text for invalid options. */
function readOptions(argv: Argv): Options | string {
  const count = integerAt(argv, 2);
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
