import { REDIS_8_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { hashOf } from "./run-script.ts";

/** SCRIPT SHOW sha1, from Valkey */
export const scriptShow: EdgeCommand = {
  kind: "edge",
  name: "script|show",
  summary: "Returns the source of a cached script, as in Valkey",
  complexity: "O(N) where N is the length of the script",
  since: "8.0.0",
  group: "scripting",
  arity: 3,
  needsLevel: REDIS_8_LEVEL,
  flags: ["noscript"],
  categories: ["slow", "scripting"],
  keySpecs: [],
  arguments: [{ name: "sha1", type: "string" }],
  isConfirmed: true,
  run: ({ argv, reply, server }) => {
    const script = server.replica.scripts.cache.byHash(hashOf(argv, 2));
    if (script === undefined) reply.error("NOSCRIPT No matching script.");
    else reply.bulk(Buffer.from(script.text, "latin1"));
  },
};
