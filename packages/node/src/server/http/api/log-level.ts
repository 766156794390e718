import { z } from "zod";
import { settingChanged } from "../../../security/audit/events.ts";
import { HttpError } from "../http-error.ts";
import { route, type HttpRoute } from "./route.ts";

const SETTING = "loglevel";
const LEVEL = z.object({ level: z.enum(["trace", "debug", "info", "warn", "error"]) });

export const logLevelRoute: HttpRoute = route({
  method: "GET",
  path: "/admin/log-level",
  summary: "How much this node logs",
  description: "The setting `loglevel`.",
  scopes: ["admin"],
  command: "config|get",
  answer: LEVEL,
  run: ({ node }) => LEVEL.parse({ level: node.server.settings.get(SETTING) }),
});

export const setLogLevelRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/log-level",
  summary: "Change how much this node logs",
  description: "As CONFIG SET loglevel: until it is set again, or the node starts anew.",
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
