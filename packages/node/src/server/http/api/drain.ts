import { z } from "zod";
import { HttpError } from "../http-error.ts";
import { route, type HttpRoute } from "./route.ts";

export const drainRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/drain",
  summary: "Take a node out of service, or back",
  description:
    "/readyz says no and another node leads when this is answered; clients that are connected go on being served. " +
    "For a load balancer, before the node is stopped. A start ends it.",
  scopes: ["admin"],
  command: "shutdown",
  body: z
    .strictObject({
      enabled: z.boolean().optional().describe("false takes it back. Default: true."),
    })
    .default({}),
  answer: z.object({
    status: z.literal("ok"),
    draining: z.boolean(),
    leader_id: z.string().nullable(),
  }),
  refusals: { 409: "The node is being stopped: there is no way back." },
  run: async ({ node, body }) => {
    if (body.enabled === false) {
      if (!node.drain.end()) throw new HttpError(409, "the node is being stopped");
    } else {
      await node.drain.begin();
    }
    const { isDraining: draining } = node.drain;
    return { status: "ok", draining, leader_id: node.server.replica.leaderId() } as const;
  },
});
