/** The semantic cache requests. Each has an input for the checker, and a function that sends it and reads the result. */
import {
  HttpError,
  readNeighbourhood,
  readNewCacheEntry,
  readQuestion,
  type CacheCaller,
} from "@ferrite/node/simulation";
import type { AnswerInput, FoundText, KeptAnswer } from "../../../checkers/answers.ts";
import type { Prng } from "../prng.ts";
import {
  drawAskedQuestion,
  drawNew,
  drawPlace,
  drawQuestion,
  drawThreshold,
  nameOf,
  placeOf,
  placesAsked,
} from "./answer-bodies.ts";
import type { KnownCacheEntries } from "./known-entries.ts";
import type { NodeSemanticCache } from "./node-answers.ts";

export interface CacheResult {
  readonly found?: readonly FoundText[];
  readonly ended?: readonly string[];
}

export interface AnswerRequest {
  readonly input: AnswerInput;
  /** A search uses the service named by `searcher`. */
  ask(
    answers: NodeSemanticCache,
    caller: CacheCaller,
    searcher: "service" | "session" | "linearizable",
  ): Promise<CacheResult>;
}

/** `mayDiffer` allows a vector of another dimension. It requires that all members check dimensions. */
export function insertRequest(
  prng: Prng,
  known: KnownCacheEntries,
  mayDiffer: boolean,
): AnswerRequest {
  const text = `answer${known.count}`;
  const { place, embedding, body, lifeS } = drawNew(prng, mayDiffer);
  const question = drawQuestion(prng);
  const lifeMs = lifeS === null ? null : lifeS * 1000;
  const answer: KeptAnswer = {
    text,
    place: nameOf(place),
    question: question.plain,
    embedding,
    lifeMs,
  };
  known.add(answer);
  const fields = { ...body, response: text, query_text: question.typed, ttl_seconds: lifeS };
  return {
    input: { kind: "insert", answer },
    async ask({ service }, caller) {
      known.name(text, await service.insert(caller, readNewCacheEntry(fields)));
      return {};
    },
  };
}

export function searchRequest(prng: Prng, known: KnownCacheEntries): AnswerRequest {
  const { place, embedding, body } = drawPlace(prng);
  const similarityMin = drawThreshold(prng);
  const { plain: question, typed } = drawAskedQuestion(prng);
  const fields = { ...body, threshold: similarityMin, query_text: typed };
  return {
    input: { kind: "search", places: placesAsked(place), embedding, similarityMin, question },
    async ask(answers, caller, searcher) {
      const hit = await answers[searcher].find(caller, readQuestion(fields));
      if (hit === null) return {};
      const { answer, similarity, isExact } = hit;
      known.name(answer.answer, hit.id);
      return { found: [{ text: answer.answer, place: nameOf(hit.place), similarity, isExact }] };
    },
  };
}

export function removeRequest(known: KnownCacheEntries, id: string): AnswerRequest {
  const text = known.textOf(id)!;
  return {
    input: { kind: "remove", text },
    async ask({ service }, caller) {
      return { ended: (await service.remove(caller, id)) ? [text] : [] };
    },
  };
}

/** With `near`, the request uses that entry's namespace and embedding. */
export function invalidateRequest(
  prng: Prng,
  known: KnownCacheEntries,
  near?: KeptAnswer,
): AnswerRequest {
  const { place, embedding, body } = near === undefined ? drawPlace(prng) : placeOf(near);
  const similarityMin = drawThreshold(prng);
  const fields = { ...body, threshold: similarityMin };
  return {
    input: { kind: "invalidate", place: nameOf(place), embedding, similarityMin },
    async ask({ service }, caller) {
      const ids = await service.invalidate(caller, readNeighbourhood(fields));
      // The id of an insert that got no response is unknown.
      return { ended: ids.map((id) => known.textOf(id)).filter((text) => text !== undefined) };
    },
  };
}

export function lookUpRequest(known: KnownCacheEntries, id: string): AnswerRequest {
  const text = known.textOf(id)!;
  return {
    input: { kind: "look up", text },
    async ask({ service, index, isLoading }, caller) {
      await index.ready();
      const key = index.byId(id);
      // The entry may predate the restart and not be indexed yet. The real service waits in this case.
      if (key === null && isLoading()) throw new HttpError(503, "LOADING");
      const answer = key === null ? null : await service.read(caller, key);
      if (answer === null) return {};
      return { found: [{ text: answer.answer, place: "", similarity: 1, isExact: true }] };
    },
  };
}
