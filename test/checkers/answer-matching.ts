/** Decides whether a semantic cache entry matches a query. Near the threshold, both results are valid. */
import type { Asked, KeptAnswer } from "./answers.ts";

/** Vectors are stored as 32-bit floats, and similarities are reported with seven digits. */
const MARGIN = 1e-6;

/** The cosine similarity. */
export function similarityOf(one: readonly number[], other: readonly number[]): number {
  const product = (left: readonly number[], right: readonly number[]): number =>
    left.reduce((sum, number, at) => sum + number * right[at], 0);
  return product(one, other) / Math.sqrt(product(one, one) * product(other, other));
}

export function isSame(one: number, other: number): boolean {
  return Math.abs(one - other) <= MARGIN;
}

export function surelyMatches({ embedding, similarityMin }: Asked, answer: KeptAnswer): boolean {
  // An entry always matches its own vector.
  const isItself = embedding.every((number, at) => number === answer.embedding[at]);
  return isItself || similarityOf(embedding, answer.embedding) >= similarityMin + MARGIN;
}

export function mayMatch({ embedding, similarityMin }: Asked, answer: KeptAnswer): boolean {
  return similarityOf(embedding, answer.embedding) >= similarityMin - MARGIN;
}

export function isCloser(asked: readonly number[], one: KeptAnswer, other: KeptAnswer): boolean {
  return similarityOf(asked, one.embedding) > similarityOf(asked, other.embedding) + MARGIN;
}
