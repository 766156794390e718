/** Questions match exactly if they differ only in white space, letter case or Unicode composition. */
import { hash } from "node:crypto";
import { readQuestion } from "./entry-record.ts";

/** Any white space other than a single space. */
const OTHER_BLANKS = /\s{2,}|[^\S ]/g;

export function plainQuestion(question: string): string {
  return question.trim().toLowerCase().normalize("NFC").replaceAll(OTHER_BLANKS, " ");
}

/** The normalized question of a stored entry. Null if the entry is invalid or the question exceeds `bytesMax`. */
export function plainQuestionIn(value: Buffer, bytesMax: number): string | null {
  const question = readQuestion(value, bytesMax);
  return question === null ? null : plainQuestion(question);
}

/** A 31-bit hash. It uses SHA-256 so that a client cannot cheaply create many collisions. */
export function textHash(text: string): number {
  return Number.parseInt(hash("sha256", text, "hex").slice(0, 8), 16) >>> 1;
}
