/** The geo commands, which store positions in sorted sets. */
import type { CommandSpec } from "../command.ts";
import { geoadd, geodist, geohash, geopos } from "./member-commands.ts";
import { georadius, georadiusbymember, georadiusbymemberRo, georadiusRo } from "./georadius.ts";
import { geosearch, geosearchstore } from "./geosearch.ts";

export const geoCommands: readonly CommandSpec[] = [
  geoadd,
  geodist,
  geohash,
  geopos,
  georadius,
  georadiusRo,
  georadiusbymember,
  georadiusbymemberRo,
  geosearch,
  geosearchstore,
];
