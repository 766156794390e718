import { read } from "../../engine/commands/builders.ts";
import {
  parseAggregate,
  type ParsedAggregate,
} from "../../engine/search/aggregate/aggregate-parser.ts";
import type { IndexDefinition } from "../../engine/search/index-definition.ts";
import type { MatchRequest } from "../../engine/search/query.ts";
import type { KeyContext, ReadCommand } from "../../engine/commands/command.ts";
import type { ScannedDocument } from "../../engine/commands/views/document-search-view.ts";
import { Page } from "./aggregate/collectors.ts";
import { Pipeline } from "./aggregate/pipeline.ts";
import { sentList, sentNumber, type Row, type Value } from "./aggregate/values.ts";
import { PIPELINE_ARGUMENTS, statePart, withPipeline, pipelineRuns } from "./pipeline-command.ts";
import {
  argumentsFrom,
  chargeQuery,
  documentsOf,
  readableIndex,
  queryCost,
  resultOf,
  writeResultMap,
  SEARCH_READ,
} from "./search-command.ts";
import { scoredPart } from "./shard-statistics.ts";

export const ftAggregate: ReadCommand = read("ft.aggregate", SEARCH_READ, {
  summary: "Groups, transforms and sorts the documents of a search index that match a query",
  differs:
    "a cursor returns all rows in its first batch; see [aggregation](../using/aggregation.md)",
  complexity: "O(N) where N is the number of matches",
  syntax:
    "index query [VERBATIM] [ADDSCORES] [SCORER scorer] [WITHCURSOR] " +
    `${PIPELINE_ARGUMENTS} [DIALECT dialect:integer]`,
  cost: withPipeline(queryCost),
  ...pipelineRuns((context) => new Aggregation(context)),
});

class Aggregation {
  readonly #context: KeyContext;
  readonly #index: IndexDefinition;
  readonly #parsed: ParsedAggregate;
  readonly #pipeline: Pipeline;
  readonly #scoreSlot: number;
  /** BM25STD.NORM divides each score by the highest one. */
  readonly #isNormalized: boolean;
  /**
   * Shards send raw matches and run no pipeline step, because a shard knows neither which of its KNN results are among
   * the nearest overall, nor the highest score overall.
   */
  readonly #sendsMatches: boolean;

  constructor(context: KeyContext) {
    const words = argumentsFrom(context.argv, 2);
    this.#context = context;
    this.#index = readableIndex(context, "ft.aggregate");
    this.#parsed = parseAggregate(words, this.#index, context.searchDialect ?? 1);
    const { query, request, plan } = this.#parsed;
    chargeQuery(context, query);
    this.#pipeline = new Pipeline(context, plan);
    this.#scoreSlot = query.distanceNames.length;
    this.#isNormalized = request.scorer === "BM25STD.NORM";
    this.#sendsMatches = this.#isNormalized || request.nearest !== null;
  }

  run(): void {
    const context = this.#context;
    const { request } = this.#parsed;
    let scoreMax = 0;
    if (this.#isNormalized) {
      const counting = { ...request, order: null, offset: 0, limit: 0 };
      const result = resultOf(documentsOf(context).search(context, this.#index, counting));
      if (result === undefined) return;
      ({ scoreMax } = result);
    }
    let count = 0;
    if (this.#scan(request, (row, scanned) => this.#add(row, count++, scoreMax, scanned))) {
      this.#write();
    }
  }

  part(given: unknown): unknown {
    const pipeline = this.#pipeline;
    return scoredPart(this.#context, this.#index, this.#parsed.request, given, (request) => {
      const matches: Value[] = [];
      const isDone = this.#scan(request, (row, scanned) => {
        if (this.#sendsMatches) matches.push(pipeline.saveMatch(row, scanned));
        else pipeline.add(row, scanned);
      });
      if (!isDone) return undefined;
      return statePart(this.#context, this.#sendsMatches ? matches : pipeline.save());
    });
  }

  merge(states: readonly Value[]): undefined {
    if (this.#sendsMatches) this.#addMatches(states.flatMap(sentList));
    else for (const state of states) this.#pipeline.merge(state);
    this.#write();
  }

  #addMatches(saved: readonly Value[]): void {
    const pipeline = this.#pipeline;
    const { query, request } = this.#parsed;
    const { nearest } = request;
    let rows: readonly Row[] = saved.map((match) => pipeline.restoreMatch(match));
    if (nearest !== null) {
      const slot = query.distanceNames.indexOf(nearest.distanceName!);
      const keys = [{ slot, isDescending: false }];
      const neighbours = new Page({ keys, offset: 0, count: nearest.count }, pipeline.meter);
      for (const row of rows) neighbours.add(row);
      rows = neighbours.rows();
    }
    const scoreMax = this.#isNormalized
      ? rows.reduce((most, { values }) => Math.max(most, sentNumber(values[this.#scoreSlot])), 0)
      : 0;
    for (const [at, row] of rows.entries()) this.#add(row, at, scoreMax);
  }

  /** KNN results keep the order of their distance. Other matches are ordered by key. */
  #add(row: Row, at: number, scoreMax: number, scanned?: ScannedDocument): void {
    if (scoreMax > 0) (row.values[this.#scoreSlot] as number) /= scoreMax;
    this.#pipeline.add(this.#parsed.request.nearest ? { ...row, position: at } : row, scanned);
  }

  /** Returns false if the index is not ready; the command then runs again later. */
  #scan(request: MatchRequest, visit: (row: Row, scanned: ScannedDocument) => void): boolean {
    const context = this.#context;
    const { distanceNames } = this.#parsed.query;
    const outcome = documentsOf(context).scan(context, this.#index, request, (scanned) => {
      const { key, distances } = scanned;
      const values = distanceNames.map((name) => distances.get(name));
      if (request.scorer !== null) values.push(scanned.score + 0);
      visit({ position: key, key, values }, scanned);
    });
    return resultOf(outcome) !== undefined;
  }

  #write(): void {
    const { reply } = this.#context;
    const { hasCursor } = this.#parsed;
    const pipeline = this.#pipeline;
    const { total, rows } = pipeline.finish();
    if (hasCursor) reply.array(2);
    if (reply.protocol === 2) {
      reply.array(1 + rows.length);
      reply.integer(total);
      for (const row of rows) pipeline.write(row);
    } else {
      writeResultMap(reply, total, rows, 1, (row) => {
        reply.simple("extra_attributes");
        pipeline.write(row);
      });
    }
    if (hasCursor) reply.integer(0);
  }
}
