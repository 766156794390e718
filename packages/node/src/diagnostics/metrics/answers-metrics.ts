/** The index of answers of language models, as this node has it. */
import type { Registry } from "prom-client";
import type { AnswersFacts } from "../../search/semantic-cache/answers-view.ts";
import { DurationHistogram } from "./duration-histogram.ts";
import { followCounter, followGauge } from "./running-counter.ts";

export type AnswersMetricsSource = AnswersFacts;

export function registerAnswersMetrics(registry: Registry, source: AnswersMetricsSource): void {
  const answers = {
    name: "ferrite_answers_indexed",
    help: "Answers that can be found at this node. 0 until somebody has asked, or a start has met many.",
  };
  const places = {
    name: "ferrite_answers_places",
    help: "Places that these answers belong to: models, scopes and conversations.",
  };
  const bytes = {
    name: "ferrite_answers_vector_bytes",
    help: "Memory that their vectors take beside the keyspace.",
  };
  const table = {
    name: "ferrite_answers_table_bytes",
    help: "Memory beside the keyspace by which they are found by id and question.",
  };
  const searches = {
    name: "ferrite_answers_search_duration_seconds",
    help: "How long searches by meaning took.",
  };
  const refused = {
    name: "ferrite_answers_search_refused",
    help: "1 while answers are found by their text alone: the thread with their vectors is lost again and again.",
  };
  const losses = {
    name: "ferrite_answers_vector_losses_total",
    help: "Threads with vectors that were lost. All vectors are sent to the next.",
  };
  followGauge(registry, refused, () => source.searchRefusal !== null);
  followCounter(registry, losses, () => source.vectorLosses);
  followGauge(registry, answers, () => source.knownAnswers);
  followGauge(registry, places, () => source.knownPlaces);
  followGauge(registry, bytes, () => source.vectorBytes);
  followGauge(registry, table, () => source.tableBytes);
  registry.registerMetric(new DurationHistogram(searches, () => source.searchDurations));
}
