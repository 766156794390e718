/** Advice for who writes an application: which threshold its own questions and answers speak for. */
import { z } from "zod";
import type { AnswerPlace } from "../../../search/semantic-cache/answer-place.ts";
import { placeOf } from "../semantic-cache/answer-requests.ts";
import { NAME_BYTES_MAX } from "../semantic-cache/request-fields.ts";
import { thresholdReport } from "../semantic-cache/threshold-report.ts";
import { SUGGESTED_FROM } from "../semantic-cache/threshold-suggestion.ts";
import { HttpError } from "../http-error.ts";
import { HTTP_LIMITS } from "../limits.ts";
import { askerOf } from "./answers.ts";
import { route, type HttpRoute } from "./route.ts";

const COUNT = z.int().min(0);
const SIMILARITY = z.number().min(0).max(1);
const NAME = z.string().max(NAME_BYTES_MAX).optional();
/** Strict: a name that is misspelt would give the sum of all places. */
const QUERY = z.strictObject({
  model_id: NAME.describe("Left out: the sum of all places."),
  cache_scope: NAME,
  conversation_id: NAME,
});

const DISTRIBUTION = z.object({
  count: COUNT.describe("Also of those whose similarity is not known."),
  by_similarity: z
    .array(z.object({ from: SIMILARITY, count: COUNT }))
    .readonly()
    .describe("In steps of 0.01."),
});

/** Counted with the routes that steer: it takes hundreds of searches. */
export const thresholdReportRoute: HttpRoute = route({
  method: "GET",
  path: "/admin/threshold-report",
  summary: "Which threshold the data speak for",
  description: `From what this node was asked since its start, at the ${HTTP_LIMITS.askedPlacesMax} places that were asked last, and a sample of stored answers.`,
  scopes: ["admin"],
  command: "get",
  query: QUERY,
  answer: z.object({
    suggestion: z.object({
      threshold: SIMILARITY.nullable().describe(
        `Null with less than ${SUGGESTED_FROM.queries} queries or ${SUGGESTED_FROM.answers} answers.`,
      ),
      reason: z.string(),
    }),
    queries: COUNT,
    hits: DISTRIBUTION.describe("By their embedding."),
    misses: DISTRIBUTION.describe("By the similarity of the nearest answer."),
    same_text: DISTRIBUTION.describe("Hits by their text, by what the embeddings say."),
    stored_answers: DISTRIBUTION.describe("A sample, by the nearest answer that is different."),
    thresholds: z
      .array(
        z.object({
          threshold: SIMILARITY,
          hits: COUNT.describe("Queries that would have been hits with it."),
          near_answers: COUNT.describe("Of the sample: those with a different one so near."),
        }),
      )
      .readonly(),
    places: z
      .array(
        z.object({
          model_id: z.string(),
          cache_scope: z.string(),
          conversation_id: z.string(),
          queries: COUNT,
          hits: COUNT,
        }),
      )
      .readonly()
      .describe(`The ${HTTP_LIMITS.shownAskedPlacesMax} that were asked most.`),
  }),
  run: ({ node, caller, query }) => thresholdReport(node.answers, askerOf(caller), placeIn(query)),
});

/** Null: none is named. */
function placeIn(query: z.infer<typeof QUERY>): AnswerPlace | null {
  const place = placeOf(query);
  if (place.model !== "") return place;
  if (place.scope === "" && place.conversation === "") return null;
  throw new HttpError(400, "model_id is required");
}
