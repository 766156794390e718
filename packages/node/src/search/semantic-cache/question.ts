/** Questions match exactly if they differ only in white space, letter case or Unicode composition. */
import { hash } from "node:crypto";
import { readQuestion } from "./answer-record.ts";

/** All but a single space. */
const OTHER_BLANKS = /\s{2,}|[^\S ]/g;

export function plainQuestion(question: string): string {
  return question.trim().toLowerCase().normalize("NFC").replaceAll(OTHER_BLANKS, " ");
}

/** Of an answer as it is stored. Null: these bytes are none, or the question is longer. */
export function plainQuestionIn(value: Buffer, bytesMax: number): string | null {
  const question = readQuestion(value, bytesMax);
  return question === null ? null : plainQuestion(question);
}

/** 31 bits: two texts can have the same. Not one that is quick to compute, as whoever writes answers could make many collide. */
export function textHash(text: string): number {
  return Number.parseInt(hash("sha256", text, "hex").slice(0, 8), 16) >>> 1;
}
