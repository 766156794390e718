import { COLLECTIONS_LEVEL } from "../../feature-level.ts";
import type { ContainerCommand } from "../command.ts";
import { xgroupCreate } from "./xgroup-create.ts";
import { xgroupCreateconsumer } from "./xgroup-createconsumer.ts";
import { xgroupDelconsumer } from "./xgroup-delconsumer.ts";
import { xgroupDestroy } from "./xgroup-destroy.ts";
import { xgroupHelp } from "./xgroup-help.ts";
import { xgroupSetid } from "./xgroup-setid.ts";

/** XGROUP CREATE | CREATECONSUMER | DELCONSUMER | DESTROY | HELP | SETID */
export const xgroup: ContainerCommand = {
  kind: "container",
  name: "xgroup",
  summary: "A container for commands that manage consumer groups",
  complexity: "Depends on the subcommand",
  since: "5.0.0",
  group: "stream",
  arity: -2,
  needsLevel: COLLECTIONS_LEVEL,
  flags: [],
  categories: ["slow"],
  keySpecs: [],
  arguments: [],
  subcommands: [
    xgroupCreate,
    xgroupCreateconsumer,
    xgroupDelconsumer,
    xgroupDestroy,
    xgroupHelp,
    xgroupSetid,
  ],
};
