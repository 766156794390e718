/** DUMP and RESTORE, which use the serialization format of Redis. */
export { dump } from "./dump.ts";
export { restore, restoreAsking } from "./restore.ts";
