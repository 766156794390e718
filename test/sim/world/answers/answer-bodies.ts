/** Random request bodies for the semantic cache. There are few topics, so that many entries are similar. */
import type { CacheNamespace } from "@ferrite/node/simulation";
import type { KeptAnswer } from "../../../checkers/answers.ts";
import type { Prng } from "../prng.ts";

/** Namespaces that would collide if their parts were simply joined with colons. */
export const PLACES: readonly CacheNamespace[] = [
  { model: "a", scope: "", conversation: "" },
  { model: "a", scope: "b", conversation: "" },
  { model: "a", scope: "b", conversation: "c:d" },
  { model: "a:b", scope: "", conversation: "" },
  { model: "a", scope: "b:c", conversation: "d" },
];
const TOPICS: readonly (readonly number[])[] = [
  [9, 1, 0, 0],
  [0, 9, 1, 0],
  [1, 0, 8, 4],
];
/** A vector of another embedding model. A namespace that holds ordinary vectors must refuse it. */
const OTHER_VECTOR: readonly number[] = [9, 1, 1];
const OTHER_VECTOR_RATE = 0.1;
/** A short TTL, so that the namespace soon accepts ordinary vectors again. */
const OTHER_LIFE_S = 1;
const SAME_TOPIC = [0.5, 0.9, 0.97, 1];
const QUESTIONS = 4;
const LIVES_S = [1, 2, 3];
const EXPIRING_RATE = 0.3;
const QUESTION_RATE = 0.5;

export type Body = Readonly<Record<string, unknown>>;

export interface Drawn {
  readonly place: CacheNamespace;
  readonly embedding: readonly number[];
  readonly body: Body;
}

export function drawPlace(prng: Prng): Drawn {
  const place = prng.pick(PLACES);
  const embedding = prng.pick(TOPICS).map((number) => number + prng.between(0, 2));
  return drawnOf(place, embedding);
}

function drawnOf(place: CacheNamespace, embedding: number[]): Drawn {
  const { model, scope, conversation } = place;
  const names = { model_id: model, cache_scope: scope, conversation_id: conversation };
  return { place, embedding, body: { ...names, embedding } };
}

export function placeOf({ place: name, embedding }: KeptAnswer): Drawn {
  const place = PLACES.find((each) => nameOf(each) === name)!;
  return drawnOf(place, [...embedding]);
}

export function drawNew(prng: Prng, mayDiffer: boolean): Drawn & { readonly lifeS: number | null } {
  const drawn = drawPlace(prng);
  const lifeS = prng.chance(EXPIRING_RATE) ? prng.pick(LIVES_S) : null;
  if (!prng.chance(OTHER_VECTOR_RATE) || !mayDiffer) return { ...drawn, lifeS };
  const embedding = OTHER_VECTOR;
  return { ...drawn, embedding, body: { ...drawn.body, embedding }, lifeS: OTHER_LIFE_S };
}

export function drawThreshold(prng: Prng): number {
  return prng.pick(SAME_TOPIC);
}

/** A question in normalized form, and with the case and spacing that a user might type. */
export function drawQuestion(prng: Prng): { readonly plain: string; readonly typed: string } {
  const plain = `how many ${prng.between(0, QUESTIONS)}?`;
  return { plain, typed: prng.chance(0.5) ? plain : ` ${plain.toUpperCase().replace(" ", "  ")}` };
}

/** An empty question means a search by embedding only. */
export function drawAskedQuestion(prng: Prng): ReturnType<typeof drawQuestion> {
  return prng.chance(QUESTION_RATE) ? drawQuestion(prng) : { plain: "", typed: "" };
}

export function nameOf(place: CacheNamespace): string {
  return JSON.stringify([place.model, place.scope, place.conversation]);
}

export function placesAsked(place: CacheNamespace): readonly string[] {
  const forAll = { ...place, conversation: "" };
  return place.conversation === "" ? [nameOf(place)] : [nameOf(place), nameOf(forAll)];
}
