/** Runs random queries in dialects 1 and 2, and compares the results with a model that matches and scores every document. */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { SearchedDocuments } from "./searched-documents.ts";

interface Document {
  readonly title: string[];
  readonly body: string[];
  readonly tag: string;
  readonly at: readonly [longitude: number, latitude: number];
  readonly boost: number;
}
type Field = "title" | "body";
interface Scope {
  readonly all: readonly Document[];
  readonly fields: readonly Field[];
}
/** Returns what the clause adds to the score, or null if the document does not match. */
type Rate = (document: Document, scope: Scope) => number | null;
interface Clause {
  readonly text: string;
  readonly rate: Rate;
}

const FIELDS: readonly Field[] = ["title", "body"];
const WEIGHTS = { title: 10, body: 1 };
const STEMS: Record<string, string> = { running: "run", runs: "run", shoes: "shoe" };
const WORDS = ["run", "running", "runs", "shoe", "shoes", "show", "red"];
const CITIES: Document["at"][] = [
  [13.4, 52.52],
  [13.06, 52.39],
  [2.35, 48.85],
  [179.9, 0],
  [-179.9, 0],
];

const word = fc.constantFrom(...WORDS);
const document = fc.record<Document>({
  title: fc.array(word, { maxLength: 2 }),
  body: fc.array(word, { maxLength: 6 }),
  tag: fc.constantFrom("x", "y"),
  at: fc.constantFrom(...CITIES),
  boost: fc.constantFrom(1, 1, 0.5),
});

const sum = (numbers: readonly number[]): number => numbers.reduce((total, one) => total + one, 0);
const lengthOf = (one: Document): number =>
  sum(FIELDS.map((field) => one[field].length * WEIGHTS[field]));

/**
 * Computes the Okapi BM25 score for the words that pass `test`. Each occurrence counts `share` times its field's weight, but at
 * least 1. Matches by stem use a share of 0.2.
 */
function bm25(test: (word: string) => boolean, share = 1): Rate {
  const countIn = (one: Document, field: Field): number => one[field].filter(test).length;
  return (one, { all, fields }) => {
    if (!fields.some((field) => countIn(one, field) > 0)) return null;
    const frequency = sum(
      FIELDS.map((field) => countIn(one, field) * Math.max(1, WEIGHTS[field] * share)),
    );
    const having = all.filter((other) => FIELDS.some((field) => countIn(other, field) > 0)).length;
    return termScore(one, all, having, frequency);
  };
}

function termScore(
  one: Document,
  all: readonly Document[],
  having: number,
  frequency: number,
): number {
  const idf = Math.log(1 + (all.length - having + 0.5) / (having + 0.5));
  const relativeLength = lengthOf(one) / (sum(all.map(lengthOf)) / all.length || 1);
  return (idf * frequency * 2.2) / (frequency + 1.2 * (0.25 + 0.75 * relativeLength));
}

const tagged: Rate = (one, { all }) =>
  one.tag === "x" ? termScore(one, all, all.filter(({ tag }) => tag === "x").length, 1) : null;

const verbatim = (wanted: string): Rate => bm25((one) => one === wanted);
const rated = (rates: readonly Rate[], ...given: Parameters<Rate>) =>
  rates.flatMap((rate) => rate(...given) ?? []);
const and =
  (rates: readonly Rate[]): Rate =>
  (...given) => {
    const scores = rated(rates, ...given);
    return scores.length === rates.length ? sum(scores) : null;
  };
const or =
  (rates: readonly Rate[], combine = sum): Rate =>
  (...given) => {
    const scores = rated(rates, ...given);
    return scores.length > 0 ? combine(scores) : null;
  };
const not =
  (rate: Rate): Rate =>
  (...given) =>
    rate(...given) === null ? 0 : null;
const optional =
  (rate: Rate): Rate =>
  (...given) =>
    rate(...given) ?? 0;
const only =
  (field: Field, rate: Rate): Rate =>
  (one, scope) =>
    rate(one, { ...scope, fields: [field] });
const bestOf = (text: string, words: readonly string[]): Clause => ({
  text,
  rate: or(words.map(verbatim), (scores) => Math.max(...scores)),
});

function stemmed(text: string): Clause {
  const stem = STEMS[text] ?? text;
  return {
    text,
    rate: or(
      [...new Set([text, stem])].map(verbatim).concat(bm25((one) => STEMS[one] === stem, 0.2)),
    ),
  };
}

function kilometres([lon1, lat1]: Document["at"], [lon2, lat2]: Document["at"]): number {
  const [a, b, east] = [lat1, lat2, lon2 - lon1].map((degrees) => (degrees * Math.PI) / 180);
  return (
    6372.8 *
    Math.acos(Math.min(1, Math.sin(a) * Math.sin(b) + Math.cos(a) * Math.cos(b) * Math.cos(east)))
  );
}

function near([first, second]: readonly [string, string], slop: number, isInOrder: boolean): Rate {
  const isClose = (words: readonly string[]): boolean =>
    words.some(
      (one, i) =>
        one === first &&
        words.some(
          (other, j) => other === second && (j > i || !isInOrder) && Math.abs(j - i) - 1 <= slop,
        ),
    );
  return (one, scope) =>
    isClose(scope.fields.flatMap((field) => one[field]))
      ? and([first, second].map(verbatim))(one, scope)
      : null;
}

/** Clauses that mean the same in both dialects. */
const textLeaf: fc.Arbitrary<Clause> = fc.oneof(
  word.map(stemmed),
  word.map((text) => ({ text: `"${text}"`, rate: verbatim(text) })),
  fc.constantFrom(
    bestOf("run*", ["run", "running", "runs"]),
    bestOf("*s", ["runs", "shoes"]),
    bestOf("%shoe%", ["shoe", "shoes", "show"]),
    bestOf("%%ren%%", ["run", "runs", "red"]),
  ),
  fc.tuple(word, word).map((pair) => ({ text: `"${pair.join(" ")}"`, rate: near(pair, 0, true) })),
  fc.tuple(fc.tuple(word, word), fc.nat(2), fc.boolean()).map(([pair, slop, isInOrder]) => ({
    text: `("${pair[0]}" "${pair[1]}")=>{$slop: ${slop}; $inorder: ${isInOrder}}`,
    rate: near(pair, slop, isInOrder),
  })),
);
const leaf: fc.Arbitrary<Clause> = fc.oneof(
  textLeaf,
  fc
    .tuple(fc.constantFrom(...FIELDS), textLeaf)
    .map(([field, { text, rate }]) => ({ text: `@${field}:(${text})`, rate: only(field, rate) })),
  fc.constant<Clause>({ text: "@tag:{x}", rate: tagged }),
  fc
    .tuple(fc.constantFrom(...CITIES), fc.constantFrom(1, 50, 1000, 15_000))
    .map(([centre, radius]): Clause => ({
      text: `@at:[${centre.join(" ")} ${radius} km]`,
      rate: ({ at }) => (kilometres(centre, at) <= radius ? 0 : null),
    })),
);

/** Generates bracketed clauses joined by operators, each with the meaning that its text has in the given dialect. */
function clauseOf(dialect: number): fc.Arbitrary<Clause> {
  return fc.letrec<{ clause: Clause }>((tie) => {
    const shaped = (make: (a: Clause, b: Clause, c: Clause) => readonly [string, Rate, Rate?]) =>
      fc.tuple(tie("clause"), tie("clause"), tie("clause")).map((clauses): Clause => {
        const [a, b, c] = clauses.map(({ text, rate }) => ({ text: `(${text})`, rate }));
        const [text, second, first = second] = make(a, b, c);
        return { text, rate: dialect === 1 ? first : second };
      });
    return {
      clause: fc.oneof(
        { maxDepth: 2 },
        leaf,
        shaped((a, b) => [`${a.text} ${b.text}`, and([a.rate, b.rate])]),
        shaped((a, b, c) => [
          `${a.text} | ${b.text} ${c.text}`,
          or([a.rate, and([b.rate, c.rate])]),
          and([or([a.rate, b.rate]), c.rate]),
        ]),
        shaped((a, b) => [
          `-${a.text} ${b.text}`,
          and([not(a.rate), b.rate]),
          not(and([a.rate, b.rate])),
        ]),
        shaped((a, b, c) => [
          `${a.text} ~${b.text} ${c.text}`,
          and([a.rate, optional(b.rate), c.rate]),
          and([a.rate, optional(and([b.rate, c.rate]))]),
        ]),
        shaped((a) => [
          `${a.text}=>{$weight: 0.5}`,
          (...given) => rated([a.rate], ...given).map((score) => score / 2)[0] ?? null,
        ]),
        fc.tuple(word.map(stemmed), word.map(stemmed)).map(([a, b]) => ({
          text: `@title:${a.text} ${b.text}`,
          rate: and([only("title", a.rate), dialect === 1 ? only("title", b.rate) : b.rate]),
        })),
      ),
    };
  }).clause;
}

const search = fc
  .constantFrom(1, 2)
  .chain((dialect) =>
    fc.tuple(fc.constant(dialect), clauseOf(dialect), fc.integer({ min: 1, max: 5 })),
  );
/** A null document deletes the key. */
const writes = fc.array(fc.tuple(fc.nat(79), fc.option(document)), { maxLength: 150, size: "max" });

it("FT.SEARCH matches and ranks like a model that scores every document", async () => {
  let rankedCount = 0;
  const property = fc.property(
    fc.array(fc.tuple(writes, fc.array(search)), { maxLength: 3 }),
    async (rounds) => {
      const node = new SearchedDocuments();
      const model = new Map<string, Document>();
      node.ask(
        "FT.CREATE i SCORE_FIELD boost SCHEMA title TEXT WEIGHT 10 body TEXT tag TAG at GEO",
      );
      for (const [changes, searches] of rounds) {
        for (const [number, one] of changes) {
          const key = `d${number}`;
          if (one === null) {
            node.ask(`DEL ${key}`);
            model.delete(key);
            continue;
          }
          const texts = FIELDS.flatMap((field) => [field, one[field].join(" the ")]);
          node.send([
            "HSET",
            key,
            ...texts,
            "tag",
            one.tag,
            "at",
            one.at.join(),
            "boost",
            `${one.boost}`,
          ]);
          model.set(key, one);
        }
        const scope = { all: [...model.values()], fields: FIELDS };
        for (const [dialect, { text, rate }, count] of searches) {
          const ask = async (limit: number) =>
            (await node.search(
              "i",
              text,
              ...`NOCONTENT WITHSCORES LIMIT 0 ${limit} DIALECT ${dialect}`.split(" "),
            )) as string[];
          const reply = await ask(100);
          const hits = reply.flatMap((key, at) =>
            at % 2 === 1 ? [{ key, score: Number(reply[at + 1]) }] : [],
          );
          const expected = [...model].flatMap(([key, one]) =>
            rated([rate], one, scope).map((score) => [key, expect.closeTo(score * one.boost, 4)]),
          );
          expect(reply[0], text).toBe(expected.length);
          expect(Object.fromEntries(hits.map(({ key, score }) => [key, score])), text).toEqual(
            Object.fromEntries(expected),
          );
          expect(hits, text).toEqual(
            hits.toSorted((a, b) => b.score - a.score || (a.key < b.key ? -1 : 1)),
          );
          expect(await ask(count), text).toEqual(reply.slice(0, 1 + 2 * count));
          if (new Set(hits.map(({ score }) => score)).size > 2) rankedCount++;
        }
      }
      await node.indexes.close();
    },
  );
  await fc.assert(property, { numRuns: scaled(200) });
  expect(rankedCount).toBeGreaterThan(0);
});
