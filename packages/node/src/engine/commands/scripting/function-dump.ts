import { APPLICATIONS_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { dumpLibraries } from "../../rdb/libraries.ts";

/** FUNCTION DUMP */
export const functionDump: EdgeCommand = {
  kind: "edge",
  name: "function|dump",
  summary: "Serializes all libraries for FUNCTION RESTORE",
  complexity: "O(N) where N is the length of their code",
  since: "7.0.0",
  group: "scripting",
  arity: 2,
  flags: ["noscript"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [],
  needsLevel: APPLICATIONS_LEVEL,
  isConfirmed: true,
  run: ({ reply, server }) => {
    reply.bulk(dumpLibraries(server.replica.scripts.libraries.all.map(({ code }) => code)));
  },
};
