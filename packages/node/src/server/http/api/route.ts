/**
 * What a route is: where it stands, who may use it, what it takes and gives. From this the server checks requests, and the
 * OpenAPI document is written, so that neither can say something else.
 */
import { z } from "zod";
import type { TokenScope } from "../tokens/token.ts";
import type { HttpNode } from "./http-node.ts";
import type { Caller } from "./caller.ts";

export interface Call<Query, Body> {
  readonly node: HttpNode;
  readonly caller: Caller;
  /** Named in the path, as in `/entry/:uuid`. */
  readonly parameters: Readonly<Record<string, string>>;
  readonly query: Query;
  readonly body: Body;
  /** For the answer. */
  readonly setHeader: (name: string, value: string) => void;
  /** Calls back when the client has gone, until it is answered. */
  onGone(listener: () => void): void;
}

/** An answer that is JSON already. */
export class JsonBytes {
  readonly bytes: Buffer;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }
}

/** An answer in server-sent events. */
export class EventBytes {
  readonly bytes: Buffer;

  constructor(bytes: Buffer) {
    this.bytes = bytes;
  }
}

/** Who may use a route. */
export interface RouteRights {
  /** Any of these will do; none: every token. */
  readonly scopes: readonly TokenScope[];
  /**
   * The command of Redis' protocol that does the same: who acts as a user has to be allowed to run it. Null: whoever is known
   * may use it.
   */
  readonly command: string | null;
  /**
   * What it does is commands by the caller's own rights: these are judged, limited and in the trail one by one, and it is not
   * counted with the routes that steer.
   */
  readonly runsCommands?: true;
}

type Given<Answer> = Answer | JsonBytes | EventBytes;

export interface RouteDefinition<Query, Body, Answer> extends RouteRights {
  readonly method: "GET" | "POST" | "DELETE";
  readonly path: string;
  /** A few words. */
  readonly summary: string;
  readonly description: string;
  readonly query?: z.ZodType<Query>;
  /** Left out: whatever is sent is ignored. */
  readonly body?: z.ZodType<Body>;
  /** In place of `body` where a schema takes too long: that only describes it, and `read` throws an HttpError. */
  readonly bodyByHand?: {
    readonly schema: z.ZodType;
    /** Throws a SyntaxError for what is no JSON. */
    readonly parse: (bytes: Buffer) => unknown;
    readonly read: (body: unknown) => Body;
  };
  /** Default: HTTP_LIMITS.bodyBytesMax. */
  readonly bodyBytesMax?: number;
  /** What it does has records of its own. */
  readonly recordsItself?: true;
  readonly answer: z.ZodType<Answer>;
  /** It can be asked to answer in server-sent events. */
  readonly hasEvents?: true;
  /** Status codes that only this route has, with what they mean. */
  readonly refusals?: Readonly<Record<number, string>>;
  /** How long the answer may take, beyond which the connection is cut. Default: that of an idle connection. */
  readonly answerTimeoutMs?: number;
  run(call: Call<Query, Body>): Given<Answer> | Promise<Given<Answer>>;
}

/** A route whose types have been seen to fit together. */
export type HttpRoute = Omit<RouteDefinition<unknown, unknown, unknown>, "run"> & {
  run(call: Call<never, never>): unknown;
};

export type BodyByHand = NonNullable<HttpRoute["bodyByHand"]>;

export function route<Query = undefined, Body = undefined, Answer = never>(
  definition: RouteDefinition<Query, Body, Answer>,
): HttpRoute {
  return definition;
}

/** A whole number of a query, which is text there. */
export function wholeNumber(range: {
  readonly min: number;
  readonly max: number;
}): z.ZodType<number> {
  const number = z.int().min(range.min).max(range.max);
  return z.preprocess((text) => (isDigits(text) ? Number(text) : text), number);
}

function isDigits(text: unknown): boolean {
  return typeof text === "string" && /^\d{1,16}$/.test(text);
}
