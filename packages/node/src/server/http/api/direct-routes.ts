/**
 * Serves the hottest routes without Fastify, whose overhead exceeds their own cost. Authorization, validation and
 * responses are the same. Requests in any unusual form are left to Fastify.
 */
import type { IncomingHttpHeaders, IncomingMessage, ServerResponse } from "node:http";
import { HTTP_LIMITS } from "../limits.ts";
import type { Gate } from "./gate.ts";
import type { HttpNode } from "./http-node.ts";
import { readBody } from "./read-body.ts";
import { parsedBody } from "./request-problem.ts";
import type { BodyByHand, HttpRoute } from "./route.ts";
import { resultResponse, errorResponse, type EncodedResponse } from "./response.ts";

export interface DirectRoutesOptions {
  readonly gate: Gate;
  readonly node: HttpNode;
  /** Reports requests that failed because of a bug. */
  readonly onError: (error: Error) => void;
}

type DirectRoute = HttpRoute & { readonly bodyByHand: BodyByHand };

const JSON_TYPE = /^application\/json(; ?charset=utf-8)?$/i;
const LENGTH = /^[1-9]\d{0,8}$/;

export class DirectRoutes {
  readonly #options: DirectRoutesOptions;
  readonly #routes: ReadonlyMap<string, DirectRoute>;

  constructor(routes: readonly HttpRoute[], options: DirectRoutesOptions) {
    this.#options = options;
    this.#routes = new Map(routes.filter(isDirect).map((route) => [route.path, route]));
  }

  /** Returns false, without consuming anything, if Fastify must handle the request. */
  take(request: IncomingMessage, response: ServerResponse): boolean {
    const route = request.method === "POST" ? this.#routes.get(request.url ?? "") : undefined;
    if (route === undefined) return false;
    const sizeBytes = bodyBytes(request.headers);
    if (sizeBytes === 0 || sizeBytes > bodyBytesMax(route)) return false;
    void this.#answer(route, request, response);
    return true;
  }

  async #answer(
    route: DirectRoute,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<void> {
    let reported: EncodedResponse | null;
    try {
      reported = await this.#run(route, request, response);
    } catch (error) {
      reported = errorResponse(error as Error, this.#options.onError);
    }
    if (reported === null) return;
    const { status, headers, body } = reported;
    response.writeHead(status, { ...headers, "content-length": Buffer.byteLength(body) });
    response.end(body);
  }

  /** Resolves to null if the client has disconnected. */
  async #run(
    route: DirectRoute,
    request: IncomingMessage,
    response: ServerResponse,
  ): Promise<EncodedResponse | null> {
    const { gate, node } = this.#options;
    const caller = await gate.admit(request, response, route);
    const bytes = await readBody(request, bodyBytesMax(route));
    if (bytes === null) return null;
    const body = route.bodyByHand.read(parsedBody(route.bodyByHand, bytes));
    const answer = await route.run({
      node,
      caller,
      parameters: {},
      query: {} as never,
      body: body as never,
      headers: request.headers,
      setHeader: (name, value) => void response.setHeader(name, value),
      onGone: (listener) => void response.once("close", listener),
    });
    return resultResponse(answer);
  }
}

/** Such a route audits itself and parses its own body, so it needs nothing from Fastify. */
function isDirect(route: HttpRoute): route is DirectRoute {
  return route.method === "POST" && route.recordsItself === true && route.bodyByHand !== undefined;
}

function bodyBytesMax(route: HttpRoute): number {
  return route.bodyBytesMax ?? HTTP_LIMITS.bodyBytesMax;
}

/** Returns 0 unless the body is JSON with a plain Content-Length. */
function bodyBytes(headers: IncomingHttpHeaders): number {
  const { "content-type": type = "", "content-length": length = "" } = headers;
  const isUsual = JSON_TYPE.test(type) && headers["transfer-encoding"] === undefined;
  return isUsual && LENGTH.test(length) ? Number(length) : 0;
}
