/** The requests of the semantic cache between shards, and their replies. */
import { z } from "zod";
import type { Validated } from "../../../platform/files/validated.ts";
import { DIMENSIONS_MAX } from "../../../search/semantic-cache/entry-record.ts";
import { TOKEN_SCOPES } from "../tokens/token.ts";
import { SENDER } from "../console/sender-schema.ts";

export type ShardMessage = Validated<typeof SHARD_MESSAGE>;
export type Commands = Extract<ShardMessage["request"], { op: "commands" }>;
export type IndexQuery = Exclude<ShardMessage["request"], Commands>;
export type Words = readonly [command: string, key: string, ...(string | Uint8Array)[]];
export type Replies = { [Op in keyof typeof SCHEMAS]: Validated<(typeof SCHEMAS)[Op]> };

const BYTES: z.ZodType<Uint8Array> = z.instanceof(Uint8Array);
const PLACE = z.object({ model: z.string(), scope: z.string(), conversation: z.string() });
/** An embedding travels as the bytes of its 32-bit floats. */
const EMBEDDING = BYTES.refine(({ length }) => length % 4 === 0 && length <= 4 * DIMENSIONS_MAX);
const SEARCH = { place: PLACE, embedding: EMBEDDING, similarityMin: z.number() };
const SAMPLE = z.object({ place: PLACE, embedding: EMBEDDING, text: z.int(), question: z.int() });
const WORDS: z.ZodType<Words> = z.tuple(
  [z.enum(["GET", "SET", "DEL"]), z.string()],
  z.union([z.string(), BYTES]),
);
const DIMENSIONS = z.int().nullable();

export const SHARD_MESSAGE = z.object({
  /** The shard reads without a read index. */
  isLocal: z.boolean(),
  request: z.discriminatedUnion("op", [
    z.object({ op: z.literal("look"), ...SEARCH, text: z.string() }),
    z.object({ op: z.literal("within"), ...SEARCH }),
    z.object({ op: z.literal("dimensions"), place: PLACE, dimensions: z.int() }),
    z.object({ op: z.literal("byId"), id: z.string() }),
    z.object({ op: z.literal("census") }),
    z.object({ op: z.literal("samples"), places: z.array(PLACE), shardCount: z.int().min(1) }),
    z.object({ op: z.literal("others"), samples: z.array(SAMPLE) }),
    z.object({
      op: z.literal("commands"),
      asker: z.object({
        name: z.string(),
        /** A user's name, or the scopes of a token. */
        rights: z.union([z.string(), z.array(z.enum(TOKEN_SCOPES))]),
        from: SENDER,
      }),
      commands: z.array(WORDS).min(1),
    }),
  ]),
});

/** By operation. `dimensions` is the requested number if the shard has such entries in the namespace, else another one that it has, or null. */
const SCHEMAS = {
  look: z.object({
    sameText: z.string().nullable(),
    nearest: z.object({ key: z.string(), similarity: z.number() }).nullable(),
    dimensions: DIMENSIONS,
  }),
  within: z.object({ ids: z.array(z.string()), hasMore: z.boolean(), dimensions: DIMENSIONS }),
  dimensions: DIMENSIONS,
  byId: z.string().nullable(),
  census: z.object({
    count: z.int(),
    places: z.array(z.object({ place: PLACE, count: z.int(), dimensions: z.int() })),
  }),
  samples: z.array(SAMPLE),
  others: z.array(z.number().nullable()),
  commands: z.union([
    z.array(
      z.union([
        z.object({ kind: z.literal("nil") }),
        z.object({
          kind: z.enum(["status", "error", "integer", "string"]),
          text: z.string(),
          cutBytes: z.int(),
        }),
      ]),
    ),
    z.object({ status: z.int(), text: z.string() }),
  ]),
};

export const REPLIES: { readonly [Op in keyof Replies]: z.ZodType<Replies[Op]> } = SCHEMAS;

export function embeddingBytes(embedding: Float32Array): Uint8Array {
  return Buffer.from(embedding.slice().buffer);
}

export function embeddingFrom(bytes: Uint8Array): Float32Array {
  return new Float32Array(new Uint8Array(bytes).buffer);
}
