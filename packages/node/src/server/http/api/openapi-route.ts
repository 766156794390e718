import { z } from "zod";
import { openApiDocument } from "./openapi.ts";
import { route, type HttpRoute } from "./route.ts";

/** The document of these routes, itself included. */
export function openApiRoute(routes: readonly HttpRoute[]): HttpRoute {
  // It takes 20 ms to write.
  let document: ReturnType<typeof openApiDocument> | undefined;
  const own: HttpRoute = route({
    method: "GET",
    path: "/openapi.json",
    summary: "Get this API description",
    description: "The document uses OpenAPI 3.1.",
    scopes: [],
    command: "ping",
    answer: z.record(z.string(), z.unknown()),
    run: ({ node }) => (document ??= openApiDocument([...routes, own], node.server.ferriteVersion)),
  });
  return own;
}
