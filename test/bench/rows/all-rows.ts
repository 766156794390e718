import { accessRows } from "./access-rows.ts";
import { atRestRows } from "./at-rest-rows.ts";
import { bareRows } from "./bare-rows.ts";
import { collectionRows } from "./collection-rows.ts";
import { footprintRows } from "./footprint-rows.ts";
import { gapRows } from "./gap-rows.ts";
import { wakeupRows } from "./wakeup-rows.ts";
import { largeValueRows } from "./large-value-rows.ts";
import { memoryRows } from "./memory-rows.ts";
import { messageRows } from "./message-rows.ts";
import { readRowsOf } from "./read-rows.ts";
import { restoreRows } from "./restore-rows.ts";
import type { Row } from "./row.ts";
import { startRows } from "./start-rows.ts";
import { tlsRows } from "./tls-rows.ts";
import { writeRows } from "./write-rows.ts";

export const allRows: readonly Row[] = [
  ...writeRows,
  ...largeValueRows,
  ...readRowsOf("ferrite"),
  ...bareRows,
  ...messageRows,
  ...collectionRows,
  ...restoreRows,
  ...startRows,
  ...wakeupRows,
  ...accessRows,
  ...tlsRows,
  ...atRestRows,
  ...gapRows,
  ...memoryRows,
  ...footprintRows,
];
