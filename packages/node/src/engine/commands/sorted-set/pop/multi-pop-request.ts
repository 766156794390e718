/** numkeys key [key ...] <MIN | MAX> [COUNT count] */
import type { Argv } from "../../../resp/argv.ts";
import { SYNTAX_ERROR } from "../../error-texts.ts";
import { parseInteger } from "../../arguments/integer.ts";
import type { PoppedEnd } from "./pop-members.ts";

export interface MultiPopRequest {
  readonly keys: number;
  readonly end: PoppedEnd;
  readonly count: number;
}

/** What stands from argument `index`, the number of keys, on; or an error text. */
export function multiPopRequest(argv: Argv, index: number): MultiPopRequest | string {
  const keys = positiveAt(argv, index);
  if (keys === null) return "ERR numkeys should be greater than 0";
  const where = index + 1 + keys;
  if (where >= argv.count) return SYNTAX_ERROR;
  const isMax = argv.isWord(where, "MAX");
  if (!isMax && !argv.isWord(where, "MIN")) return SYNTAX_ERROR;
  const end = isMax ? "highest" : "lowest";
  if (argv.count === where + 1) return { keys, end, count: 1 };
  if (argv.count < where + 3 || !argv.isWord(where + 1, "COUNT")) return SYNTAX_ERROR;
  const count = positiveAt(argv, where + 2);
  if (count === null) return "ERR count should be greater than 0";
  return argv.count === where + 3 ? { keys, end, count } : SYNTAX_ERROR;
}

function positiveAt(argv: Argv, index: number): number | null {
  const value = parseInteger(argv.buffer, argv.starts[index], argv.ends[index]);
  return value === null || value < 1 ? null : Number(value);
}
