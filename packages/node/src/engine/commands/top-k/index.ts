/** The items that were seen most. */
import type { CommandSpec } from "../command.ts";
import { topkAdd } from "./topk-add.ts";
import { topkCount } from "./topk-count.ts";
import { topkIncrby } from "./topk-incrby.ts";
import { topkInfo } from "./topk-info.ts";
import { topkList } from "./topk-list.ts";
import { topkQuery } from "./topk-query.ts";
import { topkReserve } from "./topk-reserve.ts";

export const topKCommands: readonly CommandSpec[] = [
  topkAdd,
  topkCount,
  topkIncrby,
  topkInfo,
  topkList,
  topkQuery,
  topkReserve,
];
