import { z } from "zod";
import type { ClientView } from "../../../security/client/client-view.ts";
import { route, wholeNumber, type HttpRoute } from "./route.ts";

const COUNT_DEFAULT = 100;
const COUNT_MAX = 1000;

const CLIENT = z.object({
  id: z.int(),
  address: z.string(),
  name: z.string(),
  user: z.string().nullable().describe("The client's user, or null if it has not logged in."),
  tls: z.boolean(),
  connected_seconds: z.int(),
  idle_seconds: z.int(),
  last_command: z.string(),
  library: z.string(),
});

export const clientsRoute: HttpRoute = route({
  method: "GET",
  path: "/clients",
  summary: "List the clients connected to this node",
  description: "This node's part of CLIENT LIST, with the newest client first.",
  scopes: ["admin"],
  command: "client|list",
  query: z.strictObject({
    count: wholeNumber({ min: 1, max: COUNT_MAX })
      .optional()
      .describe(`Maximum number of clients, by default ${COUNT_DEFAULT}.`),
  }),
  answer: z.object({ total: z.int(), clients: z.array(CLIENT) }),
  run: ({ node: { server }, query }) => {
    const newest = [...server.clients()].slice(-(query.count ?? COUNT_DEFAULT)).toReversed();
    const nowMs = server.nowMs();
    return {
      total: server.clientCount,
      clients: newest.map((client) => described(client, nowMs)),
    };
  },
});

function described(client: ClientView, nowMs: number): z.infer<typeof CLIENT> {
  const { id, address, name, user, tls, connectedAtMs, lastInteractionAtMs } = client;
  return {
    id,
    address,
    name: textOf(name),
    user: user === null ? null : textOf(user),
    tls: tls !== null,
    connected_seconds: Math.floor((nowMs - connectedAtMs) / 1000),
    idle_seconds: Math.floor((nowMs - lastInteractionAtMs) / 1000),
    last_command: client.lastCommandName,
    library: textOf(`${client.libraryName} ${client.libraryVersion}`.trim()),
  };
}

/** Decodes a byte string as UTF-8. */
function textOf(bytes: string): string {
  return Buffer.from(bytes, "latin1").toString("utf8");
}
