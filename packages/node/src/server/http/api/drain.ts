import { z } from "zod";
import { HttpError } from "../http-error.ts";
import { route, type HttpRoute } from "./route.ts";

export const drainRoute: HttpRoute = route({
  method: "POST",
  path: "/admin/drain",
  summary: "Drain a node, or return it to service",
  description:
    "When this returns, /readyz reports that the node is not ready and another node is the " +
    "leader. Connected clients are still served. Use it to remove the node from a load balancer " +
    "before stopping it. A restart clears the state.",
  scopes: ["admin"],
  command: "shutdown",
  body: z
    .strictObject({
      enabled: z.boolean().optional().describe("false returns the node to service. Default: true."),
    })
    .default({}),
  answer: z.object({
    status: z.literal("ok"),
    draining: z.boolean(),
    leader_id: z.string().nullable(),
  }),
  refusals: { 409: "The node is shutting down and cannot return to service." },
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
