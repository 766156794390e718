/** The semantic cache routes, with ferrocache's requests and responses. */
import { z } from "zod";
import {
  readNeighbourhood,
  readNewCacheEntry,
  readQuestion,
  RESPONSE_BYTES_MAX,
  NAME_BYTES_MAX,
} from "../semantic-cache/cache-requests.ts";
import type { Hit } from "../semantic-cache/cache-service.ts";
import type { CacheCaller } from "../semantic-cache/semantic-cache-backend.ts";
import { HttpError } from "../http-error.ts";
import { HTTP_LIMITS } from "../limits.ts";
import { Encoded, route, type Caller, type HttpRoute } from "./route.ts";
import type { CacheEntry } from "../../../search/semantic-cache/entry-record.ts";

const EMBEDDING = z.array(z.number()).describe("1 to 4096 numbers, not all of them 0.");
const THRESHOLD = z.number().describe("Minimum cosine similarity, from 0 to 1.");
const MODEL = z.string().describe(`A name of up to ${NAME_BYTES_MAX} bytes, with any characters.`);
const SCOPE = z
  .string()
  .nullish()
  .describe("An isolation scope, such as a tenant. Entries are visible only within their scope.");
const CONVERSATION = z.string().nullish();
const NAMESPACE = { model_id: MODEL, cache_scope: SCOPE, conversation_id: CONVERSATION };
const COUNT = z.int().min(0).nullish();

/** ferrocache's replication parameters, which have no effect here. */
const IGNORED = z
  .enum(["true", "false"])
  .optional()
  .describe("Accepted for compatibility with ferrocache; has no effect.");
export const IGNORED_QUERY: z.ZodType = z.object({ local: IGNORED, repair: IGNORED });

/** Invalidating millions of entries takes minutes. */
const INVALIDATION_TIMEOUT_MS = 3_600_000;
const UNPROCESSABLE = "A field is missing, is misspelt or has the wrong type.";
const SHARED = {
  runsCommands: true,
  bodyBytesMax: HTTP_LIMITS.cacheBodyBytesMax,
  query: IGNORED_QUERY,
} as const;

export const queryRoute: HttpRoute = route({
  ...SHARED,
  method: "POST",
  path: "/query",
  recordsItself: true,
  summary: "Look up a cached response to a similar question",
  description:
    "Matches by exact text first and then by embedding, in the conversation first and then in " +
    "its scope. With `stream`, the response is sent as server-sent events.",
  scopes: ["read"],
  command: "get",
  bodyByHand: {
    schema: z.object({
      embedding: EMBEDDING,
      threshold: THRESHOLD,
      model_id: MODEL,
      query_text: z.string().nullish(),
      cache_scope: SCOPE,
      conversation_id: CONVERSATION,
      stream: z.boolean().nullish(),
    }),
    read: readQuestion,
  },
  answer: z.object({
    hit: z.boolean(),
    id: z.string().optional(),
    response: z.string().optional(),
    similarity: z.number().optional(),
    exact_match: z.boolean().optional().describe("Whether the question's text matched exactly."),
    scope: z
      .enum(["conversation", "global"])
      .optional()
      .describe("Where the entry was found, if the request named a conversation."),
  }),
  hasEvents: true,
  refusals: { 422: UNPROCESSABLE, 504: "The request timed out." },
  run: async ({ node, caller, body }) => {
    const hit = await node.answers.find(cacheCallerOf(caller), body);
    const scope = body.places.length > 1 && hit !== null ? { scope: scopeOf(hit) } : {};
    if (!body.isStreamed) return hit === null ? MISS : { ...described(hit), ...scope };
    if (hit === null) return cacheEntryEvents({ hit: false }, null);
    const { response: _, ...facts } = described(hit);
    return cacheEntryEvents({ ...facts, ...scope }, hit.answer);
  },
});

const MISS = new Encoded(Buffer.from('{"hit":false}'));

export const insertCacheEntryRoute: HttpRoute = route({
  ...SHARED,
  method: "POST",
  path: "/insert",
  recordsItself: true,
  summary: "Store a response in the semantic cache",
  description: "Returns once a quorum has stored the entry.",
  scopes: ["write"],
  command: "set",
  bodyByHand: {
    schema: z.object({
      embedding: EMBEDDING,
      response: z.string().describe(`Up to ${RESPONSE_BYTES_MAX} bytes.`),
      query_text: z.string(),
      ...NAMESPACE,
      ttl_seconds: COUNT,
      tokens: COUNT.describe("Tokens that the model used to generate the response."),
      latency_ms: COUNT.describe("Time that the model took to generate the response."),
      parts: z
        .array(z.string())
        .nullish()
        .describe("The chunks in which the response was streamed."),
    }),
    read: readNewCacheEntry,
  },
  answer: z.object({ id: z.string(), status: z.literal("ok") }),
  refusals: {
    422: UNPROCESSABLE,
    504: "The request timed out; the entry may or may not have been stored.",
    507: "There is not enough memory for the entry.",
  },
  run: async ({ node, caller, body }) => {
    const id = await node.answers.insert(cacheCallerOf(caller), body);
    return { id, status: "ok" } as const;
  },
});

export const deleteCacheEntryRoute: HttpRoute = route({
  ...SHARED,
  method: "DELETE",
  path: "/entry/:uuid",
  recordsItself: true,
  summary: "Delete a cache entry",
  description: "Deletes the entry from the whole cluster. Any node accepts the request.",
  scopes: ["write"],
  command: "del",
  answer: z.object({ deleted: z.literal(true) }),
  refusals: {
    400: "The ID is missing.",
    404: "There is no such entry.",
    504: "The request timed out; the entry may or may not have been deleted.",
  },
  run: async ({ node, caller, parameters }) => {
    const { uuid = "" } = parameters;
    if (uuid.trim() === "") throw new HttpError(400, "uuid is required");
    if (await node.answers.remove(cacheCallerOf(caller), uuid)) return { deleted: true } as const;
    throw new HttpError(404, "entry not found");
  },
});

export const invalidateRoute: HttpRoute = route({
  ...SHARED,
  method: "POST",
  // The request itself is audited too, because it can delete every entry.
  path: "/admin/invalidate",
  summary: "Invalidate all entries that are similar to an embedding",
  description:
    "Deletes the entries from the whole cluster, and returns once all of them are deleted.",
  scopes: ["admin"],
  command: "del",
  bodyByHand: {
    schema: z.object({
      embedding: EMBEDDING,
      threshold: THRESHOLD,
      ...NAMESPACE,
    }),
    read: readNeighbourhood,
  },
  answer: z.object({ invalidated_count: z.int(), uuids: z.array(z.string()).readonly() }),
  refusals: {
    422: UNPROCESSABLE,
    504: "The request timed out; the entries may or may not have been deleted.",
  },
  responseTimeoutMs: INVALIDATION_TIMEOUT_MS,
  run: async ({ node, caller, body }) => {
    const uuids = await node.answers.invalidate(cacheCallerOf(caller), body);
    return new Encoded(await invalidatedJson(uuids));
  },
});

export function cacheCallerOf({ client, session, rights, from }: Caller): CacheCaller {
  if (rights === null) throw new Error("invariant: only a login comes without rights");
  return { name: session === null ? client.name : (session.tokenName ?? ""), rights, from };
}

function described({ id, answer, similarity, isExact }: Hit) {
  return { hit: true, id, response: answer.answer, similarity, exact_match: isExact };
}

function scopeOf({ place }: Hit): "conversation" | "global" {
  return place.conversation === "" ? "global" : "conversation";
}

const PART_IDS = 5_000;

/** Builds `{"invalidated_count":1,"uuids":["..."]}` in slices, because there can be a million IDs. */
async function invalidatedJson(ids: readonly string[]): Promise<Buffer> {
  const parts = [Buffer.from(`{"invalidated_count":${ids.length},"uuids":[`)];
  for (let at = 0; at < ids.length; at += PART_IDS) {
    const text = JSON.stringify(ids.slice(at, at + PART_IDS)).slice(1, -1);
    parts.push(Buffer.from(at === 0 ? text : `,${text}`));
    await new Promise((resolve) => setImmediate(resolve));
  }
  parts.push(Buffer.from("]}"));
  return Buffer.concat(parts);
}

/**
 * Encodes a cached response as server-sent events, in its original chunks:
 *
 *     data: {"hit":true,"id":"...","similarity":0.97,"exact_match":false}
 *
 *     data: {"part":"Within "}
 *
 *     data: {"part":"30 days."}
 *
 *     data: [DONE]
 *
 * `facts` is the first event: all fields but the text. `answer` is null for a miss.
 */
function cacheEntryEvents(facts: object, answer: CacheEntry | null): Encoded {
  const parts = answer === null ? [] : partsOf(answer);
  const events = [facts, ...parts.map((part) => ({ part }))].map((event) => JSON.stringify(event));
  const text = [...events, "[DONE]"].map((event) => `data: ${event}\n\n`).join("");
  return new Encoded(Buffer.from(text), "text/event-stream");
}

function partsOf({ answer, partEnds }: CacheEntry): readonly string[] {
  if (partEnds.length === 0) return [answer];
  const bytes = Buffer.from(answer);
  return partEnds.map((end, at) => bytes.toString("utf8", at === 0 ? 0 : partEnds[at - 1], end));
}
