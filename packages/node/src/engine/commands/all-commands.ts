/** Every command that Ferrite implements, by family. */
import { acl } from "./acl/acl.ts";
import { bitmapCommands } from "./bitmap/index.ts";
import { bloomCommands } from "./bloom/index.ts";
import { clusterCommands } from "./cluster/index.ts";
import type { CommandSpec } from "./command.ts";
import { connectionCommands } from "./connection/index.ts";
import { countMinCommands } from "./count-min/commands.ts";
import { cuckooCommands } from "./cuckoo/index.ts";
import { debug } from "./debug/debug.ts";
import { dumpCommands } from "./dump/index.ts";
import { ferricstoreCommands } from "./ferricstore/index.ts";
import { ferriteCommands } from "./ferrite/index.ts";
import { genericCommands } from "./generic/index.ts";
import { geoCommands } from "./geo/index.ts";
import { hashCommands } from "./hash/index.ts";
import { hyperLogLogCommands } from "./hyperloglog/index.ts";
import { commandCommand } from "./introspection/index.ts";
import type { TableView } from "./introspection/table-view.ts";
import { jsonCommands } from "./json/index.ts";
import { hotkeys } from "./hotkeys/hotkeys.ts";
import { latency } from "./latency/latency.ts";
import { listCommands } from "./list/index.ts";
import { module } from "./module/module.ts";
import { pubsubCommands } from "./pubsub/index.ts";
import { scriptingCommands } from "./scripting/index.ts";
import { searchCommands } from "./search/index.ts";
import { serverCommands } from "./server/index.ts";
import { setCommands } from "./set/index.ts";
import { slowlog } from "./slowlog/slowlog.ts";
import { sortedSetCommands } from "./sorted-set/index.ts";
import { stringCommands } from "./string/index.ts";
import { streamCommands } from "./stream/index.ts";
import { tDigestCommands } from "./t-digest/index.ts";
import { topKCommands } from "./top-k/commands.ts";
import { transactionCommands } from "./transactions/commands.ts";
import { vectorSetCommands } from "./vector-set/index.ts";
import { inOneShape } from "./registry/one-shape.ts";
import { CommandTable } from "./registry/table.ts";

const FAMILIES: readonly (readonly CommandSpec[])[] = [
  [acl],
  connectionCommands,
  serverCommands,
  [slowlog, hotkeys, latency, module, debug],
  clusterCommands,
  stringCommands,
  bitmapCommands,
  hyperLogLogCommands,
  listCommands,
  hashCommands,
  setCommands,
  sortedSetCommands,
  geoCommands,
  streamCommands,
  bloomCommands,
  cuckooCommands,
  countMinCommands,
  topKCommands,
  tDigestCommands,
  vectorSetCommands,
  jsonCommands,
  searchCommands,
  genericCommands,
  transactionCommands,
  dumpCommands,
  pubsubCommands,
  scriptingCommands,
  ferriteCommands,
  ferricstoreCommands,
];

/** Builds the command table. COMMAND is created here because it describes the table that contains it. */
export function createCommandTable(): CommandTable {
  // COMMAND reads the table only when it runs, so the view may refer to the table before it exists.
  const view: TableView = {
    get commands() {
      return table.commands;
    },
    byName: (name) => table.byName(name),
    resolve: (argv) => table.resolve(argv),
  };
  const commands = [...FAMILIES.flat(), commandCommand(view)];
  const table: CommandTable = new CommandTable(commands.map(inOneShape));
  return table;
}
