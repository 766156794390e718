/** Parses the arguments of FT.AGGREGATE that follow the index name. */
import { ArgumentReader } from "../argument-reader.ts";
import { quoted, SearchError, unsupported } from "../errors.ts";
import type { IndexDefinition } from "../index-definition.ts";
import { MatchOptions } from "../match-options.ts";
import type { MatchRequest } from "../query.ts";
import type { ParsedQuery } from "../query-parser.ts";
import { PipelineParser } from "./pipeline-parser.ts";
import type { Plan } from "./plan.ts";
import { Properties, SCORE_PROPERTY } from "./properties.ts";

const UNSUPPORTED_OPTIONS = new Set(
  (
    "WITHSCHEMA WITHSCORES WITHSORTKEYS WITHPAYLOADS EXPLAINSCORE NOCONTENT RETURN PAYLOAD " +
    "SUMMARIZE HIGHLIGHT EXPANDER FORMAT"
  ).split(" "),
);

export interface ParsedAggregate {
  readonly request: MatchRequest;
  readonly query: ParsedQuery;
  /** A row starts with the distances of the query, followed by the score if the request has a scorer. */
  readonly plan: Plan;
  readonly hasCursor: boolean;
}

/** @throws SearchError */
export function parseAggregate(
  words: readonly string[],
  index: IndexDefinition,
  defaultDialect: number,
): ParsedAggregate {
  const reader = new ArgumentReader(words);
  const text = reader.text("the query");
  const options = new MatchOptions(index, defaultDialect);
  const pipeline = new PipelineParser();
  let hasScores = false;
  let hasCursor = false;
  while (!reader.isDone) {
    const option = reader.keyword("FT.AGGREGATE");
    // The total is always exact.
    if (option === "WITHCOUNT" || option === "WITHOUTCOUNT") continue;
    if (option === "ADDSCORES") hasScores = true;
    else if (option === "WITHCURSOR") {
      hasCursor = true;
      // The first batch holds all rows, so no cursor stays open.
      while (reader.accept("COUNT") || reader.accept("MAXIDLE")) reader.wholeNumber(option);
    } else if (UNSUPPORTED_OPTIONS.has(option)) throw unsupported(`FT.AGGREGATE ${option}`);
    else if (!pipeline.read(option, reader) && !options.read(option, reader)) {
      throw new SearchError(`ERR Unknown argument ${quoted(option)} for FT.AGGREGATE`);
    }
  }
  const { request, query } = options.parse("ft.aggregate", text, hasScores);
  const names = [...query.distanceNames, ...(hasScores ? [SCORE_PROPERTY] : [])];
  const yielded = names.map((name) => ({ name, isShown: true }));
  const properties = new Properties(index, options.dialect, yielded);
  const plan = pipeline.finish({ properties, parameters: options.parameters }, false);
  return { request, query, plan, hasCursor };
}
