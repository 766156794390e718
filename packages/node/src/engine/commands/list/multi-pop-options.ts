/** numkeys key [key ...] <LEFT | RIGHT> [COUNT count] */
import type { ListSide } from "@ferrite/storage";
import type { Argv } from "../../resp/argv.ts";
import { SYNTAX_ERROR } from "../error-texts.ts";
import { integerArgument } from "./ranks.ts";
import { sideOf } from "./side.ts";

export interface MultiPopOptions {
  readonly keyCount: number;
  readonly side: ListSide;
  readonly count: number;
}

/** What stands from argument `index`, the number of keys, on; or an error text. */
export function multiPopOptions(argv: Argv, index: number): MultiPopOptions | string {
  const keyCount = integerArgument(argv, index);
  if (!(keyCount > 0)) return "ERR numkeys should be greater than 0";
  const where = index + keyCount + 1;
  const side = where < argv.count ? sideOf(argv, where) : null;
  if (side === null) return SYNTAX_ERROR;
  if (where + 1 === argv.count) return { keyCount, side, count: 1 };
  if (!argv.isWord(where + 1, "COUNT") || where + 2 === argv.count) return SYNTAX_ERROR;
  const count = integerArgument(argv, where + 2);
  if (!(count > 0)) return "ERR count should be greater than 0";
  return where + 3 === argv.count ? { keyCount, side, count } : SYNTAX_ERROR;
}
