import { z } from "zod";
import { settingChanged } from "../../../security/audit/events.ts";
import { HttpError } from "../http-error.ts";
import { route, type HttpRoute } from "./route.ts";

const SETTING = "loglevel";
const LEVEL = z.object({ level: z.enum(["trace", "debug", "info", "warn", "error"]) });

export const logLevelRoute: HttpRoute = route({
  method: "GET",
  path: "/admin/log-level",
  summary: "Get this node's log level",
  description: "The setting `loglevel`.",
  scopes: ["admin"],
  command: "config|get",
  answer: LEVEL,
  run: ({ node }) => LEVEL.parse({ level: node.server.settings.get(SETTING) }),
});

export const setLogLevelRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/log-level",
  summary: "Set this node's log level",
  description:
    "Equivalent to CONFIG SET loglevel. The level applies until it is changed again or the " +
    "node restarts.",
  scopes: ["admin"],
  command: "config|set",
  body: z.strictObject(LEVEL.shape),
  answer: LEVEL,
  run: ({ node, caller, body }) => {
    const { settings } = node.server;
    const before = settings.get(SETTING) ?? "";
    const refusal = settings.set([[SETTING, body.level]]);
    if (refusal !== null) throw new HttpError(409, refusal);
    const change = { name: SETTING, before, after: body.level };
    node.audit.record(settingChanged(caller.client, change));
    return body;
  },
});
