export { ftAggregate } from "./ft-aggregate.ts";
export { aliasCommands } from "./alias-commands.ts";
export { ftAlter, ftCreate, ftDropindex } from "./definition-commands.ts";
export { ftHybrid } from "./ft-hybrid.ts";
export { ftInfo, ftList } from "./ft-info.ts";
export { ftSearch } from "./ft-search.ts";
