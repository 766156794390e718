/** What the cache of answers has been good for. */
import type { Registry } from "prom-client";
import type { AnswerCounts } from "../../server/http/semantic-cache/answer-counts.ts";
import { followCounter, followLabelledCounter } from "./running-counter.ts";

export function registerAnswerQueriesMetrics(registry: Registry, counts: AnswerCounts): void {
  followLabelledCounter(registry, {
    name: "ferrite_answers_queries_total",
    help: "Semantic cache queries, by result.",
    label: "result",
    read: () => [
      ["hit", counts.hits],
      ["miss", counts.misses],
    ],
  });
  const tokens = {
    name: "ferrite_answers_saved_tokens_total",
    help: "Language model tokens saved by cache hits, based on the counts reported at insert.",
  };
  const seconds = {
    name: "ferrite_answers_saved_seconds_total",
    help: "Language model time saved by cache hits, based on the durations reported at insert.",
  };
  followCounter(registry, tokens, () => counts.savedTokens);
  followCounter(registry, seconds, () => counts.savedMilliseconds / 1000);
}
