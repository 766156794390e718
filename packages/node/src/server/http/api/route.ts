/**
 * The definition of a route: path, permissions, input and output. Request validation and the OpenAPI document both
 * derive from it, so they cannot disagree.
 */
import type { IncomingHttpHeaders } from "node:http";
import { z } from "zod";
import type { TokenScope, TokenRights } from "../tokens/token.ts";
import type { HttpNode } from "./http-node.ts";
import type { AuditClient } from "../../../security/audit/audit-trail.ts";
import type { Visitor } from "../console/console-backend.ts";
import type { Proof } from "../console/login.ts";
import type { ConsoleSession } from "../console/sessions.ts";

/** The sender of a request, as identified by authentication (gate.ts). */
export interface Caller {
  /** The client for the audit log: its name is the token's, and it has a user if the token acts as one. */
  readonly client: AuditClient;
  /** For example "POST /admin/drain". */
  readonly request: string;
  readonly from: Pick<Visitor, "ends" | "isTls">;
  /** Null for a console login whose password has not been checked yet. */
  readonly rights: TokenRights | null;
  /** The credentials presented; null for a session. */
  readonly proof: Proof | null;
  /** The console session, if any. */
  readonly session: ConsoleSession | null;
}

export interface Call<Query, Body> {
  readonly node: HttpNode;
  readonly caller: Caller;
  /** Path parameters, as in `/entry/:uuid`. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly query: Query;
  readonly body: Body;
  readonly headers: IncomingHttpHeaders;
  /** Sets a response header. */
  readonly setHeader: (name: string, value: string) => void;
  /** Calls `listener` when the response closes, as it does if the client disconnects. */
  onGone(listener: () => void): void;
}

/** A response that is already encoded. */
export class Encoded {
  readonly bytes: Buffer;
  readonly type: string;

  constructor(bytes: Buffer, type = "application/json") {
    this.bytes = bytes;
    this.type = type;
  }
}

/** The permissions that a route requires. */
export interface RouteRights {
  /** Any one of these scopes suffices. If empty, any token does. */
  readonly scopes: readonly TokenScope[];
  /**
   * The equivalent RESP command, which a caller that acts as a user must be allowed to run. Null admits any
   * authenticated caller.
   */
  readonly command: string | null;
  /**
   * The route runs commands with the caller's rights. Each is authorized, limited and audited, so the HTTP rate limit
   * does not apply.
   */
  readonly runsCommands?: true;
}

export interface RouteDefinition<Query, Body, Answer> extends RouteRights {
  readonly method: "GET" | "POST" | "DELETE";
  readonly path: string;
  readonly summary: string;
  readonly description: string;
  readonly query?: z.ZodType<Query>;
  /** If absent, any body is ignored. */
  readonly body?: z.ZodType<Body>;
  /**
   * Replaces `body` where schema validation is too slow. `schema` documents the body, and `read` validates it and
   * throws an HttpError.
   */
  readonly bodyByHand?: {
    readonly schema: z.ZodType;
    readonly read: (body: unknown) => Body;
  };
  /** Default: HTTP_LIMITS.bodyBytesMax. */
  readonly bodyBytesMax?: number;
  /** The route's actions are audited on their own, so the request is not. */
  readonly recordsItself?: true;
  readonly answer: z.ZodType<Answer>;
  /** The route can respond with server-sent events. */
  readonly hasEvents?: true;
  /** Status codes specific to this route, with their descriptions. */
  readonly refusals?: Readonly<Record<number, string>>;
  /** The connection is closed if the response takes longer. Default: the idle timeout. */
  readonly responseTimeoutMs?: number;
  run(call: Call<Query, Body>): Answer | Encoded | Promise<Answer | Encoded>;
}

/** A route definition after type checking, with its type parameters erased. */
export type HttpRoute = Omit<RouteDefinition<unknown, unknown, unknown>, "run"> & {
  run(call: Call<never, never>): unknown;
};

export function route<Query = undefined, Body = undefined, Answer = never>(
  definition: RouteDefinition<Query, Body, Answer>,
): HttpRoute {
  return definition;
}

/** A schema for an integer in a query string. */
export function wholeNumber(range: Readonly<Record<"min" | "max", number>>): z.ZodType<number> {
  const number = z.int().min(range.min).max(range.max);
  return z.preprocess((text) => (isDigits(text) ? Number(text) : text), number);
}

function isDigits(text: unknown): boolean {
  return typeof text === "string" && /^\d{1,16}$/.test(text);
}
