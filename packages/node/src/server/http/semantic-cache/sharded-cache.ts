/**
 * The semantic cache of a sharded cluster, on the node that has the HTTP request. Searches go to all shards, and
 * commands to the owner of their key.
 */
import { setTimeout as sleep } from "node:timers/promises";
import {
  queryAllShards,
  QUERY_RETRY_MS,
  queryPorts,
  type QueryOutcome,
} from "../../../cluster/shards/all-shards-query.ts";
import { UNAVAILABLE } from "../../../cluster/shards/failure-reasons.ts";
import type { CallOutcome, ShardsView } from "../../../cluster/shards/shards-view.ts";
import type { ReplyValue } from "../../../engine/resp/reply-reader.ts";
import { slotOf } from "../../../engine/shards/slots.ts";
import {
  namespacePrefix,
  type CacheNamespace,
} from "../../../search/semantic-cache/cache-namespace.ts";
import { HttpError } from "../http-error.ts";
import type { Neighbourhood, Question } from "./cache-requests.ts";
import { isLostToAclChange } from "./reply-errors.ts";
import { SEMANTIC_CACHE_CALL, type CacheCaller } from "./semantic-cache-backend.ts";
import {
  embeddingBytes,
  REPLIES,
  type IndexQuery,
  type Replies,
  type ShardMessage,
  type Words,
} from "./shard-messages.ts";

/** A shard gives up a search after 10 s, except one for all similar entries, which may have millions to compare. */
const CALL_TIMEOUT_MS = 15_000;
const WITHIN_TIMEOUT_MS = 600_000;
const RETRY_DELAY_MS = 25;

/** Every method throws an HttpError if a shard that it needs is unavailable. */
export class ShardedCache {
  readonly #shards: ShardsView;
  readonly #isLocal: () => boolean;

  constructor(shards: ShardsView, isLocal: () => boolean) {
    this.#shards = shards;
    this.#isLocal = isLocal;
  }

  /** The newest entry with the same text, or else the nearest one. */
  async look(place: CacheNamespace, question: Question): Promise<Replies["look"]> {
    const { text, similarityMin } = question;
    const embedding = embeddingBytes(question.embedding);
    const query = { op: "look", place, text, embedding, similarityMin } as const;
    const parts = await this.#gather(query, this.#isLocal());
    const sameText = parts.flatMap((part) => part.sameText ?? []).toSorted();
    const nearest = parts.flatMap((part) => part.nearest ?? []);
    const known = parts.map(({ dimensions }) => dimensions);
    return {
      sameText: sameText.at(-1) ?? null,
      nearest: nearest.toSorted((one, other) => other.similarity - one.similarity).at(0) ?? null,
      dimensions: agreed(known, question.embedding.length),
    };
  }

  async within({ place, embedding, similarityMin }: Neighbourhood): Promise<Replies["within"]> {
    const bytes = embeddingBytes(embedding);
    const parts = await this.#gather({ op: "within", place, embedding: bytes, similarityMin });
    const known = parts.map(({ dimensions }) => dimensions);
    return {
      ids: parts.flatMap(({ ids }) => ids),
      hasMore: parts.some(({ hasMore }) => hasMore),
      dimensions: agreed(known, embedding.length),
    };
  }

  async dimensions(place: CacheNamespace, dimensions: number): Promise<number | null> {
    return agreed(await this.#gather({ op: "dimensions", place, dimensions }), dimensions);
  }

  async byId(id: string): Promise<string | null> {
    return (await this.#gather({ op: "byId", id })).find((key) => key !== null) ?? null;
  }

  async census(): Promise<Replies["census"]> {
    const parts = await this.#gather({ op: "census" }, this.#isLocal());
    const all = parts.flatMap(({ places }) => places);
    const byPrefix = Map.groupBy(all, ({ place }) => namespacePrefix(place));
    const places = Array.from(byPrefix.values(), (same) => ({ ...same[0], count: sumOf(same) }));
    return { count: sumOf(parts), places: places.sort((one, other) => other.count - one.count) };
  }

  /** See `SemanticCacheIndex`. Every shard supplies samples, and every shard is searched for each of them. */
  async nearestOthers(places: readonly CacheNamespace[]): Promise<readonly number[]> {
    const { shards } = this.#shards.slots.record!.map;
    const shardCount = shards.filter(({ slots }) => slots.length > 0).length;
    const samples = (await this.#gather({ op: "samples", places, shardCount })).flat();
    const parts = await this.#gather({ op: "others", samples });
    const length = Math.min(...parts.map((part) => part.length));
    const best = (at: number): number => Math.max(...parts.map((part) => part[at] ?? -Infinity));
    return Array.from({ length }, (_, at) => best(at)).filter(Number.isFinite);
  }

  async runOne(asker: CacheCaller, words: Words): Promise<ReplyValue> {
    return (await this.run(asker, [words]))[0];
  }

  /** Runs each command as the caller on the shard that owns its key. The replies are unordered. */
  async run(asker: CacheCaller, commands: readonly Words[]): Promise<ReplyValue[]> {
    const deadlineMs = performance.now() + QUERY_RETRY_MS;
    const replies: ReplyValue[] = [];
    for (let left = commands; ; await sleep(RETRY_DELAY_MS)) {
      const { slots } = this.#shards;
      const byOwner = Map.groupBy(left, ([, key]) => slots.ownerOf(slotOf(Buffer.from(key))));
      const isLastTry = performance.now() >= deadlineMs;
      const again: Words[] = [];
      const runOn = async ([shardId, own]: [number, Words[]]): Promise<void> => {
        const results = await this.#runOn(shardId, asker, own, isLastTry);
        for (const [at, words] of own.entries()) {
          const reply = results?.[at];
          if (reply !== undefined && (isLastTry || !mayRepeat(asker, reply))) replies.push(reply);
          else again.push(words);
        }
      };
      await Promise.all(Array.from(byOwner, runOn));
      if (again.length === 0) return replies;
      left = again;
    }
  }

  /** Null: nothing was changed, and the commands may be sent again. */
  async #runOn(
    shardId: number,
    { name, rights, from }: CacheCaller,
    commands: readonly Words[],
    isLastTry: boolean,
  ): Promise<readonly ReplyValue[] | null> {
    const asker = {
      name,
      rights: rights.kind === "user" ? rights.user : [...rights.scopes],
      from: { isTls: from.isTls, ends: from.ends },
    };
    const request = { op: "commands", asker, commands } as const;
    const body: ShardMessage = { request, isLocal: this.#isLocal() };
    const call = { kind: SEMANTIC_CACHE_CALL, body, timeoutMs: CALL_TIMEOUT_MS };
    const outcome = await new Promise<CallOutcome>((resolve) => {
      this.#shards.calls.call(shardId, call, resolve);
    });
    if (outcome.ok) {
      const reply = checked("commands", outcome.body);
      if ("status" in reply) throw new HttpError(reply.status, reply.text);
      if (reply.length === commands.length) return reply;
      throw new HttpError(503, MALFORMED);
    }
    const { errorText, isSent } = outcome;
    if (isSent && commands[0][0] !== "GET") {
      const text = `shard ${shardId} did not confirm the write, which may have been applied`;
      throw new HttpError(504, `${text}: ${errorText}`);
    }
    if (!isLastTry && UNAVAILABLE.test(errorText)) return null;
    throw new HttpError(503, `shard ${shardId} is unavailable: ${errorText}`);
  }

  async #gather<Op extends IndexQuery["op"]>(
    request: IndexQuery & { readonly op: Op },
    isLocal = false,
  ): Promise<Replies[Op][]> {
    const body: ShardMessage = { request, isLocal };
    const timeoutMs = request.op === "within" ? WITHIN_TIMEOUT_MS : CALL_TIMEOUT_MS;
    const call = { kind: SEMANTIC_CACHE_CALL, body, timeoutMs };
    const outcome = await new Promise<QueryOutcome>((resolve) => {
      queryAllShards(queryPorts(this.#shards), call, resolve);
    });
    if (!outcome.ok) throw new HttpError(503, outcome.errorText);
    return outcome.parts.map((part) => checked<Op>(request.op, part.body));
  }
}

const MALFORMED = "a shard's reply is malformed";

function checked<Op extends keyof Replies>(op: Op, body: unknown): Replies[Op] {
  const reply = REPLIES[op].safeParse(body);
  if (reply.success) return reply.data;
  throw new HttpError(503, MALFORMED);
}

/** A redirected command has not run. This node's map will soon name the new owner. */
function mayRepeat(asker: CacheCaller, reply: ReplyValue): boolean {
  const isMoved = reply.kind === "error" && reply.text.startsWith("MOVED ");
  return isMoved || isLostToAclChange(asker, reply);
}

/** The wanted number if any shard has it, else another one, or null for a namespace without entries. */
function agreed(known: readonly (number | null)[], wanted: number): number | null {
  return known.includes(wanted) ? wanted : (known.find((one) => one !== null) ?? null);
}

function sumOf(counted: readonly { readonly count: number }[]): number {
  return counted.reduce((sum, { count }) => sum + count, 0);
}
