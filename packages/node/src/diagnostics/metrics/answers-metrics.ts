/** The index of answers of language models, as this node has it. */
import type { Registry } from "prom-client";
import type { AnswersFacts } from "../../search/semantic-cache/answers-view.ts";
import { DurationHistogram } from "./duration-histogram.ts";
import { followCounter, followGauge } from "./running-counter.ts";

export type AnswersMetricsSource = AnswersFacts;

export function registerAnswersMetrics(registry: Registry, source: AnswersMetricsSource): void {
  const answers = {
    name: "ferrite_answers_indexed",
    help:
      "Semantic cache entries indexed on this node. 0 until the first query, unless the node " +
      "started with many entries.",
  };
  const places = {
    name: "ferrite_answers_places",
    help: "Semantic cache namespaces: combinations of model, scope and conversation.",
  };
  const bytes = {
    name: "ferrite_answers_vector_bytes",
    help: "Memory used by the semantic cache's vectors, in addition to the keyspace.",
  };
  const table = {
    name: "ferrite_answers_table_bytes",
    help:
      "Memory used by the semantic cache's ID and question lookup tables, in addition to the " +
      "keyspace.",
  };
  const searches = {
    name: "ferrite_answers_search_duration_seconds",
    help: "Latency of similarity searches in the semantic cache.",
  };
  const refused = {
    name: "ferrite_answers_search_refused",
    help:
      "1 while the semantic cache matches only exact text because its vector thread keeps " +
      "failing.",
  };
  const losses = {
    name: "ferrite_answers_vector_losses_total",
    help: "Failures of the vector thread. Its replacement reloads all vectors.",
  };
  followGauge(registry, refused, () => source.searchRefusal !== null);
  followCounter(registry, losses, () => source.vectorLosses);
  followGauge(registry, answers, () => source.knownAnswers);
  followGauge(registry, places, () => source.knownPlaces);
  followGauge(registry, bytes, () => source.vectorBytes);
  followGauge(registry, table, () => source.tableBytes);
  registry.registerMetric(new DurationHistogram(searches, () => source.searchDurations));
}
