/** The SET, GET and BLPOP rows with bare nodes (`bare/node-main.ts`) instead of Ferrite: the upper bound for Node.js. */
import { blpopRowsOf } from "./wakeup-rows.ts";
import { readRowsOf } from "./read-rows.ts";
import type { Row } from "./row.ts";
import { setRowsOf } from "./write-rows.ts";

export const bareRows: readonly Row[] = [
  ...setRowsOf("bare"),
  ...readRowsOf("bare"),
  ...blpopRowsOf("bare"),
].map((row) => Object.assign(row, { id: `bare-${row.id}`, title: `bare nodes: ${row.title}` }));
