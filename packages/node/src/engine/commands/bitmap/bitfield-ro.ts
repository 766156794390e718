import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { KeyContext, ReadCommand } from "../command.ts";
import { findStringToRead, NOT_A_STRING } from "../string/value.ts";
import { runFieldOperations } from "./field-changes.ts";
import { readFieldOperations } from "./field-operations.ts";
import { basicCost } from "../costs.ts";
import { KEY, keyAt } from "../key-specs.ts";

/** BITFIELD_RO key [GET encoding offset [GET encoding offset ...]] */
export const bitfieldRo: ReadCommand = {
  kind: "read",
  name: "bitfield_ro",
  summary: "Returns integers of any width inside a string",
  complexity: "O(1) for each operation",
  since: "6.0.0",
  group: "bitmap",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: ["readonly", "fast"],
  categories: ["read", "bitmap", "fast"],
  keySpecs: [keyAt(1, "RO", "access")],
  arguments: [
    KEY,
    {
      name: "encoding_offset",
      type: "block",
      token: "GET",
      flags: ["optional", "multiple", "multiple_token"],
      arguments: [
        { name: "encoding", type: "string" },
        { name: "offset", type: "integer" },
      ],
    },
  ],
  cost: basicCost,
  run: runBitfieldRo,
};

function runBitfieldRo(context: KeyContext): void {
  const operations = readFieldOperations(context);
  if (operations === null) return;
  if (operations.some(({ kind }) => kind !== "get")) {
    context.reply.error("ERR BITFIELD_RO only supports the GET subcommand");
    return;
  }
  const ref = findStringToRead(context, 1);
  if (ref !== NOT_A_STRING) runFieldOperations(context, ref, operations);
}
