/** Generates the OpenAPI 3.1 document from the route definitions that also validate requests. */
import { z, type ZodType } from "zod";
import { HTTP_LIMITS } from "../limits.ts";
import { route, type HttpRoute } from "./route.ts";

/** The documentation of the probes by path. The listener serves them itself (http-server.ts), for GET. */
export const PROBES = {
  "/health": {
    summary: "Check that the process serves HTTP",
    answers: { 200: "The process is running." },
  },
  "/startupz": {
    summary: "Check that this node has finished its own part of startup",
    answers: {
      200: "Startup is complete.",
      503: "Startup is in progress; the body shows its stage.",
    },
  },
  "/livez": {
    summary: "Check that the node is alive",
    answers: {
      200: "The node is alive.",
      503: "The event loop or the log worker does not respond; restart the node.",
    },
  },
  "/readyz": {
    summary: "Check that the node is ready for clients; ?verbose lists every check",
    answers: {
      200: "The node is ready.",
      503: "The node is not ready; the body gives the reason.",
    },
  },
  "/metrics": {
    summary: "Get Prometheus metrics",
    answers: { 200: "Metrics in the Prometheus text format." },
  },
};

type Json = Readonly<Record<string, unknown>>;

const ERROR = { $ref: "#/components/responses/Error" };

/** `/entry/:uuid`, in OpenAPI `/entry/{uuid}`. */
const PATH_PARAMETER = /:(\w+)/g;
const EVENTS = { "text/event-stream": { schema: { type: "string" } } } as const;

const ABOUT = `The HTTP API of a Ferrite node. Each response describes the node that receives the request. Errors have the form \`{"error": "..."}\`.

Requests authenticate with \`Authorization: Bearer ...\`. If no token is configured, local clients are served as the default user. Each token is limited to ${HTTP_LIMITS.requestsPerSecondMax} requests per second.`;

export function openApiDocument(routes: readonly HttpRoute[], version: string): Json {
  const paths: Record<string, Record<string, Json>> = {};
  const content = { "text/plain": { schema: { type: "string" } } };
  for (const [path, { summary, answers }] of Object.entries(PROBES)) {
    const responses = Object.fromEntries(
      Object.entries(answers).map(([status, description]) => [status, { description, content }]),
    );
    paths[path] = { get: { operationId: path.slice(1), summary, responses } };
  }
  for (const route of routes) {
    const path = route.path.replaceAll(PATH_PARAMETER, "{$1}");
    (paths[path] ??= {})[route.method.toLowerCase()] = operation(route);
  }
  return {
    openapi: "3.1.0",
    info: { title: "Ferrite", version, description: ABOUT },
    paths,
    components: {
      securitySchemes: { token: { type: "http", scheme: "bearer" } },
      responses: { Error: failure("The request failed.") },
    },
  };
}

function operation(route: HttpRoute): Json {
  const { method, summary, description, scopes, command, answer, refusals = {} } = route;
  const { path, query } = route;
  const body = route.body ?? route.bodyByHand?.schema;
  const who = scopes.length === 0 ? "Any token." : `Tokens with the scope ${scopes.join(" or ")}.`;
  const users =
    command === null
      ? "Any user."
      : `Users that may run \`${command.replace("|", " ").toUpperCase()}\`.`;
  const events = route.hasEvents === true ? EVENTS : {};
  const codes = ["401", "403", "429", "503"];
  if (query !== undefined || body !== undefined) codes.push("400");
  if (body !== undefined) codes.push("413", "415");
  const special = Object.entries(refusals).map(([status, text]) => [status, failure(text)]);
  const parameters = [
    ...[...path.matchAll(PATH_PARAMETER)].map(([, name]) => pathParameter(name)),
    ...(query === undefined ? [] : parametersOf(query)),
  ];
  return {
    operationId: `${method.toLowerCase()}${path.replaceAll(/(?<!\W)\W+(\w)/g, (_, first: string) => first.toUpperCase())}`,
    summary,
    description: `${description} ${who} ${users}`,
    security: [{ token: [] }],
    ...(parameters.length === 0 ? {} : { parameters }),
    ...(body === undefined ? {} : { requestBody: requestBodyOf(body) }),
    responses: {
      200: {
        description: "The request succeeded.",
        content: { ...jsonContent(answer), ...events },
      },
      ...Object.fromEntries(codes.map((code) => [code, ERROR])),
      ...Object.fromEntries(special),
    },
  };
}

function failure(description: string): Json {
  return { description, content: jsonContent(z.object({ error: z.string() })) };
}

function pathParameter(name: string): Json {
  return { name, in: "path", required: true, schema: { type: "string" } };
}

function parametersOf(query: ZodType): readonly Json[] {
  const { properties = {}, required = [] } = schemaOf(query, "output") as {
    readonly properties?: Readonly<Record<string, Json>>;
    readonly required?: readonly string[];
  };
  return Object.entries(properties).map(([name, { description, ...schema }]) => ({
    name,
    in: "query",
    required: required.includes(name),
    description,
    schema,
  }));
}

function requestBodyOf(body: ZodType): Json {
  const isOptional = body.safeParse(undefined).success;
  return { required: !isOptional, content: jsonContent(body) };
}

function jsonContent(schema: ZodType): Json {
  // The input form allows additional fields and does not require fields with defaults.
  return { "application/json": { schema: schemaOf(schema, "input") } };
}

function schemaOf(schema: ZodType, io: "input" | "output"): Json {
  const { $schema: _, ...written } = z.toJSONSchema(schema, { io, override: withoutBounds });
  return written;
}

/** Removes the safe-integer bounds that Zod adds to every integer. */
function withoutBounds({ jsonSchema }: { readonly jsonSchema: Record<string, unknown> }): void {
  if (jsonSchema["minimum"] === Number.MIN_SAFE_INTEGER) delete jsonSchema["minimum"];
  if (jsonSchema["maximum"] === Number.MAX_SAFE_INTEGER) delete jsonSchema["maximum"];
}

/** Serves the document for these routes and for itself. */
export function openApiRoute(routes: readonly HttpRoute[]): HttpRoute {
  // Cached, because it takes 20 ms to generate.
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
