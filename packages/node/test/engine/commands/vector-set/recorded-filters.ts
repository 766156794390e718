/** Redis 8's recorded results for VSIM FILTER expressions over these attributes, and our filter's results. */
import { readFileSync } from "node:fs";
import { fileURLToPath } from "node:url";
import { compileFilter } from "../../../../src/engine/commands/vector-set/filter.ts";

export const RECORDING: string = fileURLToPath(new URL("recorded-filters.txt", import.meta.url));

/** The attributes as latin1 strings. Some of them are invalid JSON. */
export const ATTRIBUTES: readonly string[] = [
  '{"year":1984,"title":"The Matrix","genres":["action","sci-fi"],"rating":8.7,"ok":true,"none":null}',
  '{ "year" : 1999 , "title" : "a\\"b\\\\c\\nd\\te\\u0041", "genres" : [ ] , "rating" : -0.5e+1 , "ok" : false }',
  '{"year":"1984","title":"","genres":"action","rating":"8.7","ok":"true","none":"null"}',
  '{"year":[1984,[1999],"x",null,true],"title":["The Matrix"],"rating":0,"ok":1,"none":[null]}',
  '{"deep":{"year":1},"year":2000,"title":"in the matrix","genres":["drama"],"rating":5,"ok":true}',
  '{"year":12abc,"title":"x","ok":trueish,"rating":1.2.3,"genres":[1,],"none":nullx}',
  '{"year":+7,"title":" 7","rating":.5,"genres":[[],[[1]]],"ok":true}',
  '{"year":1e400,"title":"nan","rating":"-inf","genres":["nan",1e999],"ok":true}',
  '{"year":3,"year":4,"title":"0x10","rating":"0x1p-1","genres":["0x10"],"ok":true',
  '{"year":5,}',
  '{"year":5 "title":"x"}',
  '{"year"',
  '{"ye\\u0061r":1,"title":"no year","a-b":1,"_c":2,"5":3,"":4}',
  "[1,2,3]",
  "1984",
  '"year"',
  "no json at all",
  ' \t\n{"year":\n6,"title":"\xe9t\xe9\0x","rating":"12\0 34","genres":["\xe9"],"ok":false}',
  '{"genres":["}","]","{"],"title":"}{][","year":8,"deep":[{"a":[1]},{"b":"]"}],"ok":true,"rating":1}',
  '{"genres":[1,2,{"a":1}],"title":"1e3","year":1000,"rating":"1e3 ","ok":null}',
];

export interface RecordedFilter {
  readonly expression: string;
  readonly answer: string;
}

export function readRecording(): readonly RecordedFilter[] {
  const lines = readFileSync(RECORDING, "utf8").trimEnd().split("\n");
  const texts = lines.map((line) => JSON.parse(line) as string);
  return texts.flatMap((expression, index) =>
    index % 2 === 0 ? [{ expression, answer: texts[index + 1] }] : [],
  );
}

/** The numbers of the attributes that match, or the error. */
export function answerOf(expression: string): string {
  const filter = compileFilter(Buffer.from(expression, "latin1"));
  if (typeof filter === "string") return asSent(filter);
  const matching = ATTRIBUTES.flatMap((attribute, index) => {
    // Surround the attribute with other bytes, as in a storage page.
    const page = Buffer.from(`1"]}${attribute}1"]}`, "latin1");
    return filter.matches(page, 4, page.length - 4) ? [index] : [];
  });
  return matching.join(" ");
}

/** Replaces newlines, as an error reply does. */
export function asSent(error: string): string {
  return error.replaceAll(/[\r\n]/g, " ").trimEnd();
}
