/**
 * One shard's side of the semantic cache. Index queries yield only keys and similarities. Entries are read, written and
 * deleted by commands run as the caller, so this node checks permissions and keeps the audit log as it does for its own
 * HTTP requests.
 */
import { shardPart } from "../../../cluster/shards/all-shards-query.ts";
import { UNAVAILABLE } from "../../../cluster/shards/failure-reasons.ts";
import type { CallOutcome, ShardsView } from "../../../cluster/shards/shards-view.ts";
import type { SemanticCacheIndex } from "../../../search/semantic-cache/cache-index.ts";
import {
  NIL_ENTRY_ID,
  type CacheNamespace,
} from "../../../search/semantic-cache/cache-namespace.ts";
import { SCANNED_NAMESPACES_MAX } from "../../../search/semantic-cache/cache-view.ts";
import { SemanticCacheError } from "../../../search/semantic-cache/errors.ts";
import { rounded, SIMILARITY_STEPS } from "../../../search/vectors/cosine.ts";
import { HttpError } from "../http-error.ts";
import { CommandClients } from "../console/command-clients.ts";
import type { CacheCaller, SemanticCacheBackend } from "./semantic-cache-backend.ts";
import {
  embeddingBytes,
  embeddingFrom,
  SHARD_MESSAGE,
  type Commands,
  type IndexQuery,
  type Replies,
} from "./shard-messages.ts";
import { notRun } from "../console/console-backend.ts";

/** How many entries a shard names in one reply to an invalidation: about 2 MB. */
export const NAMED_IDS_MAX = 50_000;

export class CacheShardHandler {
  readonly #index: SemanticCacheIndex;
  readonly #backend: SemanticCacheBackend;
  readonly #shards: Pick<ShardsView, "slots">;
  readonly #clients: CommandClients;

  constructor(
    index: SemanticCacheIndex,
    backend: SemanticCacheBackend,
    shards: Pick<ShardsView, "slots">,
  ) {
    this.#index = index;
    this.#backend = backend;
    this.#shards = shards;
    this.#clients = new CommandClients(backend);
  }

  async handle(body: unknown): Promise<CallOutcome> {
    const message = SHARD_MESSAGE.safeParse(body);
    if (!message.success) return notRun("ERR a shard received a malformed request");
    const { request, isLocal } = message.data;
    const problem = isLocal || !readsData(request) ? null : await this.#backend.confirm();
    if (problem !== null) return notRun(problem);
    try {
      return await (request.op === "commands" ? this.#run(request) : this.#part(request));
    } catch (error) {
      if (error instanceof HttpError) {
        return { ok: true, body: { status: error.statusCode, text: error.message } };
      }
      if (!(error instanceof SemanticCacheError)) throw error;
      return notRun(`${error.code === "CLOSED" ? "CLUSTERDOWN" : "TRYAGAIN"} ${error.message}`);
    }
  }

  /** A search spans several event loop ticks, so it is valid only if the shard owned the same slots throughout. */
  async #part(query: IndexQuery): Promise<CallOutcome> {
    const owned = this.#shards.slots.record?.owned;
    await this.#index.ready();
    const body = await this.#query(query);
    if (this.#backend.isCatchingUp()) return notRun("LOADING it is loading a snapshot");
    const { slots } = this.#shards;
    if (slots.record?.owned === owned) return shardPart(slots, body);
    return notRun("CLUSTERDOWN its slots changed during the search");
  }

  async #query(query: IndexQuery): Promise<Replies[IndexQuery["op"]]> {
    const index = this.#index;
    switch (query.op) {
      case "look": {
        const { place, text, similarityMin } = query;
        const embedding = embeddingFrom(query.embedding);
        await index.loadQuestion(place, text);
        const sameText = text.trim() === "" ? null : index.toQuestion(place, text);
        const found =
          sameText === null ? await index.nearest(place, embedding, 1, similarityMin) : [];
        const near = found.find(({ similarity }) => Number.isFinite(similarity));
        const nearest = near ? { key: near.key, similarity: rounded(near.similarity) } : null;
        return { sameText, nearest, dimensions: this.#dimensions(place, embedding.length) };
      }
      case "within": {
        const { place, similarityMin } = query;
        const embedding = embeddingFrom(query.embedding);
        const near = await index.within(place, embedding, similarityMin - 1 / SIMILARITY_STEPS);
        const found = near.filter(({ similarity }) => rounded(similarity) >= similarityMin);
        return {
          ids: found.slice(0, NAMED_IDS_MAX).map(({ id }) => id),
          hasMore: found.length > NAMED_IDS_MAX,
          dimensions: this.#dimensions(place, embedding.length),
        };
      }
      case "dimensions":
        return this.#dimensions(query.place, query.dimensions);
      case "byId":
        return index.byId(query.id);
      case "census":
        return {
          count: index.count,
          places: Iterator.from(index.places()).take(SCANNED_NAMESPACES_MAX).toArray(),
        };
      case "samples":
        return (await index.others.samples(query.places, query.shardCount)).map((sample) => ({
          ...sample,
          embedding: embeddingBytes(sample.embedding),
        }));
      case "others":
        break;
    }
    return await index.others.nearestTo(
      query.samples.map((sample) => ({ ...sample, embedding: embeddingFrom(sample.embedding) })),
    );
  }

  #dimensions(place: CacheNamespace, wanted: number): number | null {
    return this.#index.memberOf(place, wanted) === null ? this.#index.dimensionsOf(place) : wanted;
  }

  async #run({ asker: sent, commands }: Commands): Promise<CallOutcome> {
    const { rights } = sent;
    const asker: CacheCaller = {
      ...sent,
      rights:
        typeof rights === "string"
          ? { kind: "user", user: rights }
          : { kind: "scopes", scopes: new Set(rights) },
    };
    const [[name]] = commands;
    const client = this.#clients.of(asker, name === "GET" ? "reads" : "writes");
    const replies = await Promise.all(commands.map((words) => client.ask(words)));
    // Nothing ran. Failing the call makes the caller try another member.
    const errors = replies.map((reply) => (reply.kind === "error" ? reply.text : ""));
    if (errors.every((text) => UNAVAILABLE.test(text))) return notRun(errors[0]);
    const hasDeleted = replies.some((reply) => reply.kind === "integer" && reply.text !== "0");
    // With `read-consistency local`, wait until the other nodes have applied the delete. Other levels search behind a
    // read index.
    if (hasDeleted && this.#backend.isLocal?.() === true) await this.#backend.spread();
    return { ok: true, body: replies };
  }
}

/** False for writes, and for the read that only tests a permission. */
function readsData(request: IndexQuery | Commands): boolean {
  if (request.op !== "commands") return true;
  return request.commands.some(([name, key]) => name === "GET" && !key.endsWith(NIL_ENTRY_ID));
}
