import { BASE_LEVEL } from "../../feature-level.ts";
import type { EdgeCommand } from "../command.ts";
import { clientLine } from "./client-line.ts";

/** CLIENT INFO */
export const clientInfo: EdgeCommand = {
  kind: "edge",
  name: "client|info",
  summary: "Returns information about this connection",
  differs: "also returns `lib-name` and `lib-ver`, as Redis 7.2 does",
  complexity: "O(1)",
  since: "6.2.0",
  group: "connection",
  arity: 2,
  needsLevel: BASE_LEVEL,
  flags: ["noscript", "loading", "stale"],
  categories: ["slow", "connection"],
  keySpecs: [],
  arguments: [],
  tips: ["nondeterministic_output"],
  run: ({ reply, client, server }) =>
    reply.verbatim("txt", Buffer.from(`${clientLine(client, server.nowMs())}\n`, "latin1")),
};
