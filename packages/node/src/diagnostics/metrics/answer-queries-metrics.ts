/** What the cache of answers has been good for. */
import type { Registry } from "prom-client";
import type { AnswerCounts } from "../../server/http/semantic-cache/answer-counts.ts";
import { followCounter, followLabelledCounter } from "./running-counter.ts";

export function registerAnswerQueriesMetrics(registry: Registry, counts: AnswerCounts): void {
  followLabelledCounter(registry, {
    name: "ferrite_answers_queries_total",
    help: "Queries for answers of language models, by whether there was one.",
    label: "result",
    read: () => [
      ["hit", counts.hits],
      ["miss", counts.misses],
    ],
  });
  const tokens = {
    name: "ferrite_answers_saved_tokens_total",
    help: "Tokens that language models did not make again, as far as inserts have said what an answer took.",
  };
  const seconds = {
    name: "ferrite_answers_saved_seconds_total",
    help: "Time that nobody waited for a language model, by the same.",
  };
  followCounter(registry, tokens, () => counts.savedTokens);
  followCounter(registry, seconds, () => counts.savedMilliseconds / 1000);
}
