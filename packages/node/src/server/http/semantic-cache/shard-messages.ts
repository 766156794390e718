/** The requests of the semantic cache between shards, and their replies. */
import { z } from "zod";
import { DIMENSIONS_MAX } from "../../../search/semantic-cache/entry-record.ts";
import type { CacheNamespace } from "../../../search/semantic-cache/cache-namespace.ts";
import type { NamespaceFacts } from "../../../search/semantic-cache/cache-view.ts";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import { TOKEN_SCOPES, type TokenScope } from "../tokens/token.ts";
import type { CacheCaller } from "./semantic-cache-backend.ts";
import { SENDER } from "../console/sender-schema.ts";

export type Words = readonly [command: string, key: string, ...(string | Uint8Array)[]];

/** An embedding travels as the bytes of its 32-bit floats. */
interface Search {
  readonly place: CacheNamespace;
  readonly embedding: Uint8Array;
  readonly similarityMin: number;
}

export interface SentSample {
  readonly place: CacheNamespace;
  readonly embedding: Uint8Array;
  readonly text: number;
  readonly question: number;
}

export type IndexQuery =
  | (Search & { readonly op: "look"; readonly text: string })
  | (Search & { readonly op: "within" })
  | { readonly op: "dimensions"; readonly place: CacheNamespace; readonly dimensions: number }
  | { readonly op: "byId"; readonly id: string }
  | { readonly op: "census" }
  | {
      readonly op: "samples";
      readonly places: readonly CacheNamespace[];
      readonly shardCount: number;
    }
  | { readonly op: "others"; readonly samples: readonly SentSample[] };

export interface Commands {
  readonly op: "commands";
  readonly asker: Omit<CacheCaller, "rights"> & {
    /** A user's name, or the scopes of a token. */
    readonly rights: string | readonly TokenScope[];
  };
  readonly commands: readonly Words[];
}

export interface ShardMessage {
  readonly request: IndexQuery | Commands;
  /** The shard reads without a read index. */
  readonly isLocal: boolean;
}

/** By operation. `dimensions` is the requested number if the shard has such entries in the namespace, else another one that it has, or null. */
export interface Replies {
  look: {
    sameText: string | null;
    nearest: { key: string; similarity: number } | null;
    dimensions: number | null;
  };
  within: { ids: string[]; hasMore: boolean; dimensions: number | null };
  dimensions: number | null;
  byId: string | null;
  census: { count: number; places: NamespaceFacts[] };
  samples: SentSample[];
  others: readonly (number | null)[];
  commands: ReplyValue[] | { status: number; text: string };
}

const BYTES = z.instanceof(Uint8Array);
const PLACE = z.object({ model: z.string(), scope: z.string(), conversation: z.string() });
const EMBEDDING = BYTES.refine(({ length }) => length % 4 === 0 && length <= 4 * DIMENSIONS_MAX);
const SEARCH = { place: PLACE, embedding: EMBEDDING, similarityMin: z.number() };
const SAMPLE = z.object({ place: PLACE, embedding: EMBEDDING, text: z.int(), question: z.int() });
const DIMENSIONS = z.int().nullable();

export const SHARD_MESSAGE: z.ZodType<ShardMessage> = z.object({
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
        rights: z.union([z.string(), z.array(z.enum(TOKEN_SCOPES))]),
        from: SENDER,
      }),
      commands: z
        .array(z.tuple([z.enum(["GET", "SET", "DEL"]), z.string()], z.union([z.string(), BYTES])))
        .min(1),
    }),
  ]),
});

export const REPLIES: { readonly [Op in keyof Replies]: z.ZodType<Replies[Op]> } = {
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

export function embeddingBytes(embedding: Float32Array): Uint8Array {
  return Buffer.from(embedding.slice().buffer);
}

export function embeddingFrom(bytes: Uint8Array): Float32Array {
  return new Float32Array(new Uint8Array(bytes).buffer);
}
