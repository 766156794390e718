/** Every command that Ferrite implements, by family. */
import { acl } from "./acl/acl.ts";
import * as bitmapCommands from "../../engine/commands/bitmap/index.ts";
import * as bloomCommands from "../../engine/commands/bloom/index.ts";
import { clusterCommands } from "./cluster/cluster.ts";
import type { CommandSpec } from "../../engine/commands/command.ts";
import * as connectionCommands from "./connection/index.ts";
import * as countMin from "../../engine/commands/count-min/commands.ts";
import * as cuckooCommands from "../../engine/commands/cuckoo/index.ts";
import { debug } from "./debug/debug.ts";
import * as dumpCommands from "../../engine/commands/dump/index.ts";
import * as ferricstoreCommands from "../../engine/commands/ferricstore/index.ts";
import * as ferriteCommands from "./ferrite/index.ts";
import * as genericCommands from "../../engine/commands/generic/index.ts";
import * as geoCommands from "../../engine/commands/geo/index.ts";
import * as hashCommands from "../../engine/commands/hash/index.ts";
import * as hyperLogLogCommands from "../../engine/commands/hyperloglog/index.ts";
import { commandCommand, type TableView } from "./introspection/index.ts";
import * as jsonCommands from "../../engine/commands/json/index.ts";
import { hotkeys } from "./hotkeys.ts";
import { latency } from "./latency.ts";
import * as listCommands from "../../engine/commands/list/index.ts";
import { module } from "./module.ts";
import * as pubsubCommands from "./pubsub/index.ts";
import * as scriptCalls from "../../engine/commands/scripting/call-commands.ts";
import * as searchCommands from "../../search/commands/index.ts";
import * as serverCommands from "./server/index.ts";
import * as setCommands from "../../engine/commands/set/index.ts";
import { slowlog } from "./slowlog.ts";
import * as sortedSetCommands from "../../engine/commands/sorted-set/index.ts";
import * as stringCommands from "../../engine/commands/string/index.ts";
import * as streamCommands from "../../engine/commands/stream/index.ts";
import * as tDigestCommands from "../../engine/commands/t-digest/index.ts";
import * as topK from "../../engine/commands/top-k/commands.ts";
import { transactionCommands } from "./transactions.ts";
import * as vectorSetCommands from "../../engine/commands/vector-set/index.ts";
import { inOneShape } from "../../engine/commands/registry/one-shape.ts";
import { CommandTable } from "../../engine/commands/registry/table.ts";
import { functionCommand } from "./scripting/function.ts";
import { script } from "./scripting/script.ts";
import { commandsIn } from "../../engine/commands/builders.ts";
import { himport } from "./himport.ts";

const COMMANDS: readonly CommandSpec[] = commandsIn(
  {
    acl,
    slowlog,
    hotkeys,
    himport,
    latency,
    module,
    debug,
    script,
    functionCommand,
    clusterCommands,
    transactionCommands,
  },
  connectionCommands,
  serverCommands,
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
  countMin,
  topK,
  tDigestCommands,
  vectorSetCommands,
  jsonCommands,
  searchCommands,
  genericCommands,
  dumpCommands,
  pubsubCommands,
  scriptCalls,
  ferriteCommands,
  ferricstoreCommands,
);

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
  const commands = [...COMMANDS, commandCommand(view)];
  const table: CommandTable = new CommandTable(commands.map(inOneShape));
  return table;
}
