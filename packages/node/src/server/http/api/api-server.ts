/**
 * Serves all routes except the probes, as a Fastify instance without a port to which the listener forwards requests. It
 * is loaded on first use or some time after the start, so that compiling schemas does not delay startup.
 */
import { setImmediate as nextTurn } from "node:timers/promises";
import type { IncomingMessage, ServerResponse } from "node:http";
import { fastify, type FastifyInstance, type FastifyReply, type FastifyRequest } from "fastify";
import type { ZodType } from "zod";
import { dangerousCommand } from "../../../security/audit/events.ts";
import { HTTP_LIMITS } from "../limits.ts";
import { NO_COMPILERS } from "../listener.ts";
import { addConsolePage } from "../console/page-files.ts";
import { Encoded, type Caller, type HttpRoute } from "./route.ts";
import { Gate, type GateOptions } from "./gate.ts";
import {
  spellingProblem,
  checkedJson,
  jsonProblem,
  parsedBody,
  requestProblem,
} from "./request-problem.ts";
import { HttpError } from "../http-error.ts";
import type { HttpNode } from "./http-node.ts";
import { PROBES } from "./openapi.ts";
import { readBody } from "./read-body.ts";
import { ROUTES } from "./routes.ts";

declare module "fastify" {
  interface FastifyContextConfig {
    readonly route?: HttpRoute;
    /** Marks a static console file, which needs no authentication. */
    readonly isPage?: true;
    /** The methods that the path supports, for a 405 response. */
    readonly allowed?: string;
  }
}

export interface ApiOptions {
  readonly node: HttpNode;
  readonly gate: GateOptions;
  /** Reports requests that failed because of a bug. */
  readonly onError: (error: Error) => void;
}

/** `/console/api/stats` is `/stats`. */
const ROUTES_OF_CONSOLE = "/console/api/";

export type HandleRequest = (request: IncomingMessage, response: ServerResponse) => void;

const BODY_HEADERS = ["content-type", "content-length", "transfer-encoding"] as const;

const HEADERS = {
  "content-type": "application/json; charset=utf-8",
  "cache-control": "no-store",
  "x-content-type-options": "nosniff",
} as const;

/** Fastify answers HEAD wherever it answers GET. */
const WITH_HEAD = { GET: ["GET", "HEAD"], POST: ["POST"], DELETE: ["DELETE"] } as const;

/** Passes the caller from authentication (`Gate`) to the route. */
const callers = new WeakMap<FastifyRequest, Caller>();

export async function createApi(options: ApiOptions): Promise<HandleRequest> {
  const { node, onError } = options;
  const fail = (error: Error, reply: FastifyReply): void => {
    const problem = requestProblem(error);
    if (problem === null) onError(error);
    const { statusCode, message, headers } = problem ?? new HttpError(500, "internal error");
    // Closes the connection instead of reading the rest of a rejected body.
    if (statusCode === 401 || statusCode === 413) reply.header("connection", "close");
    void reply.code(statusCode).headers(HEADERS).headers(headers).send({ error: message });
  };
  const gate = new Gate(options.gate);
  const server = fastify({
    logger: false,
    bodyLimit: HTTP_LIMITS.bodyBytesMax,
    schemaController: NO_COMPILERS,
    frameworkErrors: (error, _request, reply) => fail(error, reply),
  });
  server.removeAllContentTypeParsers();
  const parseJson = server.getDefaultJsonParser("error", "error");
  server.addContentTypeParser("application/json", async (request: FastifyRequest) => {
    const { bodyLimit, config } = request.routeOptions;
    const bytes = await readBody(request.raw, bodyLimit);
    if (bytes === null) throw new HttpError(400, "the request body is incomplete");
    const json = checkedJson(bytes);
    const byHand = config.route?.bodyByHand;
    if (byHand !== undefined) return parsedBody(byHand.schema, json);
    const text = json.toString();
    return await new Promise((resolve, reject) => {
      void parseJson(request, text, (error, parsed) => {
        if (error !== null) reject(jsonProblem(text));
        // Fastify uses null for a missing body, so a literal `null` must be rejected here.
        else if (parsed === null) reject(new HttpError(400, "the body is null"));
        else resolve(parsed);
      });
    });
  });
  server.setValidatorCompiler<ZodType>(({ schema }) => checkWith(schema));
  server.setErrorHandler<Error>((error, _request, reply) => fail(error, reply));
  server.addHook("onRequest", async (request, reply) => {
    const { route, allowed, isPage } = request.routeOptions.config;
    if (isPage === true) return;
    callers.set(request, await gate.admit(request.raw, reply.raw, route ?? null));
    if (route === undefined) throw nothingThere(allowed);
    ignoreBody(request, route);
  });
  // Yields between routes: adding all at once would block the event loop for about 40 ms.
  for (const route of ROUTES) {
    await nextTurn();
    addRoute(server, route, node);
  }
  const probes = Object.keys(PROBES).map((path) => ({ method: "GET", path }) as const);
  for (const [path, used] of Map.groupBy([...probes, ...ROUTES], (route) => route.path)) {
    await nextTurn();
    refuseOtherMethods(server, path, new Set(used.flatMap(({ method }) => WITH_HEAD[method])));
  }
  await addConsolePage(server);
  await server.ready();
  return (request, response) => {
    // The session cookie is sent only under /console, so the page reaches the API through this prefix.
    if (request.url?.startsWith(ROUTES_OF_CONSOLE) === true) {
      request.url = request.url.slice(ROUTES_OF_CONSOLE.length - 1);
    }
    server.routing(request, response);
  };
}

function addRoute(server: FastifyInstance, route: HttpRoute, node: HttpNode): void {
  const { method, path, query, body, bodyBytesMax = HTTP_LIMITS.bodyBytesMax } = route;
  server.route({
    method,
    url: path,
    bodyLimit: bodyBytesMax,
    config: { route },
    schema: {
      ...(query === undefined ? {} : { querystring: query }),
      ...(body === undefined ? {} : { body }),
    },
    handler: async (request, reply) => {
      const result = await run(route, request, reply, node);
      reply.headers(HEADERS);
      if (!(result instanceof Encoded)) return JSON.stringify(result);
      reply.type(`${result.type}; charset=utf-8`);
      return result.bytes;
    },
  });
}

/**
 * Runs a route. Requests that change state are audited with their outcome, and refused while the audit log cannot be
 * written.
 */
async function run(
  route: HttpRoute,
  request: FastifyRequest,
  reply: FastifyReply,
  node: HttpNode,
): Promise<unknown> {
  const caller = callers.get(request)!;
  if (route.responseTimeoutMs !== undefined) request.raw.socket.setTimeout(route.responseTimeoutMs);
  const call = {
    node,
    caller,
    parameters: request.params as Readonly<Record<string, string>>,
    headers: request.headers,
    query: request.query as never,
    body: (route.bodyByHand?.read(request.body) ?? request.body) as never,
    setHeader: (name: string, value: string) => void reply.header(name, value),
    onGone: (listener: () => void) => void reply.raw.once("close", listener),
  };
  if (route.method === "GET" || route.recordsItself === true) return await route.run(call);
  const blocked = node.audit.refusal();
  if (blocked !== null) throw new HttpError(503, blocked);
  const { client, request: command } = caller;
  try {
    const answer = await route.run(call);
    node.audit.record(dangerousCommand(client, { command }));
    return answer;
  } catch (error) {
    const failure = error instanceof HttpError ? error.message : "internal error";
    node.audit.record(dangerousCommand(client, { command, failure }));
    throw error;
  }
}

function refuseOtherMethods(server: FastifyInstance, path: string, methods: Set<string>): void {
  const others = server.supportedMethods.filter((method) => !methods.has(method));
  const config = { allowed: [...methods].join(", ") };
  // The `onRequest` hook refuses these requests before the handler is reached.
  server.route({ method: others, url: path, config, handler: () => nothingThere(config.allowed) });
}

function nothingThere(allowed: string | undefined): HttpError {
  return allowed === undefined
    ? new HttpError(404, "there is nothing at this path; see /openapi.json")
    : new HttpError(405, `this path accepts ${allowed}`, { allow: allowed });
}

/** Ignores the body if the route takes none, or if it is empty: `curl -d ''` labels an empty body as a form. */
function ignoreBody({ raw: { headers } }: FastifyRequest, route: HttpRoute): void {
  const takesBody = route.body !== undefined || route.bodyByHand !== undefined;
  if (takesBody && headers["content-length"] !== "0") return;
  for (const name of BODY_HEADERS) delete headers[name];
}

function checkWith(schema: ZodType) {
  return (input: unknown): { readonly value: unknown } | { readonly error: Error } => {
    const error = spellingProblem(schema, input, 400);
    if (error !== null) return { error };
    const parsed = schema.safeParse(input ?? undefined);
    if (parsed.success) return { value: parsed.data };
    const [{ path, message }] = parsed.error.issues;
    return {
      error: new HttpError(400, path.length === 0 ? message : `${path.join(".")}: ${message}`),
    };
  };
}
