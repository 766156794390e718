import { read } from "../../engine/commands/builders.ts";
import {
  HYBRID_DISTANCE,
  parseHybrid,
  type ParsedHybrid,
} from "../../engine/search/aggregate/hybrid-parser.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import type { SearchRequest } from "../../engine/search/query.ts";
import { QUERY_BYTES_MAX } from "../../engine/search/query-terms.ts";
import type { KeyContext, ReadCommand } from "../../engine/commands/command.ts";
import { Page } from "./aggregate/collectors.ts";
import { Identities, type Identity } from "./aggregate/identities.ts";
import { Pipeline } from "./aggregate/pipeline.ts";
import { sentList, sentNumber, type Row, type Value } from "./aggregate/values.ts";
import { PIPELINE_ARGUMENTS, statePart, withPipeline, pipelineRuns } from "./pipeline-command.ts";
import {
  argumentsFrom,
  chargeQuery,
  costOfQueries,
  documentsOf,
  readableIndex,
  resultOf,
  SEARCH_READ,
} from "./search-command.ts";
import { scoredPart } from "./shard-statistics.ts";

/** Indexes into `requests` and `Rankings`, and also of the scores in a row's `values`. */
const TEXT = 0;
const VECTOR = 1;
const COMBINED = 2;
/** In a shard's state, the time of its searches follows the two rankings. */
const ELAPSED = 2;

export const ftHybrid: ReadCommand = read("ft.hybrid", SEARCH_READ, {
  since: "8.4.0",
  summary: "Combines the rankings of a text search and a vector search",
  differs: "there is no cursor; see [aggregation](../using/aggregation.md)",
  complexity: "O(N) where N is the number of matches, or of vectors that are compared",
  syntax:
    "index SEARCH query [SCORER scorer] [YIELD_SCORE_AS text_score] VSIM field vector " +
    "[KNN <knn: count:integer name_or_value...>] " +
    "[RANGE <range: count:integer name_or_value...>] [FILTER filter] [YIELD_SCORE_AS vector_score] " +
    "[COMBINE <combine: <method: RRF | LINEAR> count:integer name_or_value...>] " +
    PIPELINE_ARGUMENTS,
  cost: withPipeline(
    costOfQueries((argv) => {
      let bytes = 0;
      for (let at = 3; at < argv.count; at++) {
        if (argv.isWord(at - 1, "SEARCH") || argv.isWord(at - 1, "FILTER"))
          bytes += argv.length(at);
        else if (argv.isWord(at - 2, "FILTER")) bytes += argv.length(at);
      }
      return Math.min(bytes, 2 * QUERY_BYTES_MAX);
    }),
  ),
  ...pipelineRuns((context) => new HybridSearch(context)),
});

/**
 * The best matches of each search. A row's `position` is its key, and `values[TEXT]` or `values[VECTOR]` holds its
 * score or distance.
 */
type Rankings = readonly (readonly Row[])[];

class HybridSearch {
  readonly #context: KeyContext;
  readonly #index: IndexDefinition;
  readonly #parsed: ParsedHybrid;
  readonly #pipeline: Pipeline;
  readonly #startedAtMs: number;

  constructor(context: KeyContext) {
    const words = argumentsFrom(context.argv, 2);
    this.#context = context;
    this.#startedAtMs = context.documents?.monotonicMs?.() ?? 0;
    this.#index = readableIndex(context, "ft.hybrid");
    this.#parsed = parseHybrid(words, this.#index, context.searchDialect ?? 1);
    for (const query of this.#parsed.queries) chargeQuery(context, query);
    this.#pipeline = new Pipeline(context, this.#parsed.plan);
  }

  run(): void {
    const rankings = this.#search(this.#parsed.requests[TEXT]);
    if (rankings !== undefined) this.#write(rankings, 0);
  }

  part(given: unknown): unknown {
    const context = this.#context;
    return scoredPart(context, this.#index, this.#parsed.requests[TEXT], given, (request) => {
      const saved = this.#search(request)?.map((rows) =>
        rows.map((row) => this.#pipeline.saveMatch(row)),
      );
      return statePart(context, saved && [...saved, this.#elapsedMs()]);
    });
  }

  merge(states: readonly Value[]): undefined {
    const rankings = [TEXT, VECTOR].map((search) =>
      states
        .flatMap((state) => sentList(sentList(state)[search]))
        .map((match) => this.#pipeline.restoreMatch(match)),
    );
    const timesMs = states.map((state) => sentNumber(sentList(state)[ELAPSED] ?? 0));
    this.#write(rankings, Math.max(...timesMs));
  }

  #elapsedMs(): number {
    return (this.#context.documents?.monotonicMs?.() ?? 0) - this.#startedAtMs;
  }

  /**
   * Returns undefined if the index is not ready; the command then runs again later. The vector search may have to wait
   * for a worker thread, so it goes first.
   */
  #search(text: SearchRequest): Rankings | undefined {
    const context = this.#context;
    const documents = documentsOf(context);
    const near = resultOf(documents.search(context, this.#index, this.#parsed.requests[VECTOR]));
    const matched = near && resultOf(documents.search(context, this.#index, text));
    if (near === undefined || matched === undefined) return undefined;
    return [
      matched.hits.map(({ key, score }) => ({ position: key, key, values: [score + 0] })),
      near.hits.map(({ key, distances }) => ({
        position: key,
        key,
        values: [undefined, distances.get(HYBRID_DISTANCE)],
      })),
    ];
  }

  /** Returns the rows of both searches by descending combined score. */
  #fused(rankings: Rankings): readonly Row[] {
    const { requests, fusion, metric } = this.#parsed;
    const { meter } = this.#pipeline;
    const identities = new Identities(meter);
    const fused = new Map<Identity, Row>();
    for (const search of [TEXT, VECTOR]) {
      const keys = [{ slot: search, isDescending: search === TEXT }];
      const window = new Page({ keys, offset: 0, count: requests[search].limit }, meter);
      for (const row of rankings[search]) window.add(row);
      const rows = window.sorted();
      const isNormalized = requests[search].scorer === "BM25STD.NORM";
      const divisor = (isNormalized && sentNumber(rows.at(0)?.values[search] ?? 0)) || 1;
      for (const [at, row] of rows.entries()) {
        const measure = sentNumber(row.values[search]);
        const similarity = metric === "L2" ? 1 / (1 + measure) : (2 - measure) / 2;
        const score = search === TEXT ? measure / divisor : similarity;
        const share =
          fusion.method === "RRF" ? 1 / (fusion.constant + at + 1) : fusion.weights[search] * score;
        const identity = identities.of(row.position);
        if (!fused.has(identity)) fused.set(identity, row);
        const { values } = fused.get(identity)!;
        values[search] = score;
        values[COMBINED] = sentNumber(values[COMBINED] ?? 0) + share;
      }
    }
    const keys = [{ slot: COMBINED, isDescending: true }];
    const all = new Page({ keys, offset: 0, count: Infinity }, meter);
    for (const row of fused.values()) all.add(row);
    return all.rows();
  }

  /** `searchMs` is the time that the slowest shard has taken. */
  #write(rankings: Rankings, searchMs: number): void {
    const { reply } = this.#context;
    const pipeline = this.#pipeline;
    for (const row of this.#fused(rankings)) pipeline.add(row);
    const { total, rows } = pipeline.finish();
    reply.map(4);
    reply.simple("total_results");
    reply.integer(total);
    reply.simple("results");
    reply.array(rows.length);
    for (const row of rows) pipeline.write(row);
    reply.simple("warnings");
    reply.array(0);
    reply.simple("execution_time");
    reply.double(Math.round((searchMs + this.#elapsedMs()) * 1e6) / 1e6);
  }
}
