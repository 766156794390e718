/** Finds the documents that match one leaf of a query: a word, a tag, a range or a circle. */
import type { MapEntry } from "@ferrite/storage";
import { SEEK_NS, WALK_NS } from "../../engine/commands/costs.ts";
import { firstScoreIn, positionOf } from "../../engine/commands/geo/cells.ts";
import { searchCells } from "../../engine/commands/geo/search-cells.ts";
import { circle, distanceWithin } from "../../engine/commands/geo/search-shape.ts";
import type { Query, WordQuery } from "../../engine/search/query.ts";
import { frequencyOf, isInFields } from "./document-words.ts";
import { kept, keptIn, NO_MATCHES, scored, seek, type Matches } from "./id-sets.ts";
import {
  idOf,
  numberOfPosting,
  postingOf,
  termsIn,
  type IdRun,
  type Postings,
  type TermRun,
} from "./postings.ts";
import type { Scoring } from "./scoring.ts";
import type { SearchScope } from "./search-scope.ts";
import { stemmerOf } from "./stemmer.ts";
import type { TermPattern } from "./term-patterns.ts";

/** An estimate of how many postings can be walked in the time of looking one up. */
const POSTINGS_PER_LOOKUP = 20;
/** The same for reading one document's record. */
const POSTINGS_PER_RECORD = 40;
const STEM_NS = 5000;
const DISTANCE_NS = 600;
const RUN_BYTES = 256;
/** Precedes a stem in the statistics. It is not a byte, so no word starts with it. */
const STEM_MARK = "\u0100";
const TAG_MARK = "\u0101";
/** Redis expands a pattern to this many tags. Further tags match here too, but add nothing to the score. */
const SCORED_TAGS_MAX = 200;

export interface Plan {
  /** An upper bound on the number of matches. */
  readonly estimate: number;
  /** Returns the matches among `within`, or among all documents if that is null. */
  run(within: Uint32Array | null): Matches;
  /** Returns where the plan's words stand in a document. A plan without words has no such method. */
  readonly positions?: (id: number) => readonly number[];
}

export interface WordOptions {
  readonly language: string | null;
  readonly scoring: Scoring | null;
  /** Receives the postings of each term. */
  readonly scoredTerms: Map<string, IdRun> | null;
}

interface Variant {
  readonly run: TermRun;
  readonly isStem: boolean;
  /** Null means every field. */
  readonly fields: readonly number[] | null;
}

/** As in Redis, a word also matches its stem and all words with that stem, and each of the three adds to the score. */
export function wordPlan(scope: SearchScope, query: WordQuery, options: WordOptions): Plan {
  const { words, stems, definition, text } = scope.contents;
  const { term, match, fields } = query;
  const runs =
    match === "exact" ? [words.withTerm(term)] : expand(scope, words, scope.patternOf(term, match));
  const variants = runs.map((run): Variant => ({ run, isStem: false, fields }));
  if (query.isStemmed && options.language !== null && text.fields.length > 0) {
    scope.charge(STEM_NS + 4 * SEEK_NS, 8 * (fields?.length ?? 0));
    const stem = stemmerOf(options.language)(term);
    const stemmed = fields?.filter((at) => {
      const field = definition.fields[at];
      return field.type === "TEXT" && !field.isUnstemmed;
    });
    variants.push({ run: stems.withTerm(stem), isStem: true, fields: stemmed ?? null });
    if (stem !== term)
      variants.push({ run: words.withTerm(stem), isStem: false, fields: stemmed ?? null });
  }
  const found = variants.filter(({ run }) => sizeOf(run) > 0);
  for (const variant of found) options.scoredTerms?.set(nameOf(variant), variant.run);
  const hasStem = found.some(({ isStem }) => isStem);
  let byName: Map<string, Variant> | undefined;
  return {
    estimate: found.reduce((sum, { run }) => sum + sizeOf(run), 0),
    run: (within) =>
      scope.union(
        found.map((variant) => readVariant(scope, variant, options.scoring, within)),
        // A pattern counts once, however many words of the document it matches.
        match !== "exact" || options.scoring?.takesBest === true,
      ),
    positions: (id) => {
      const named = (byName ??= new Map(found.map((variant) => [nameOf(variant), variant])));
      const has = (name: string, field: number): boolean => {
        const variant = named.get(name);
        return variant !== undefined && includes(scope, variant.fields, field);
      };
      return scope.positionsOf(id, (word) => {
        const { field } = word;
        if (has(word.text, field)) return true;
        if (!hasStem) return false;
        if (word.stem === undefined) {
          scope.charge(2 * WALK_NS);
          word.stem = text.stemOf(word.text, field);
        }
        const { stem } = word;
        return stem !== null && has(STEM_MARK + stem, field);
      });
    },
  };
}

/** As in Redis, a tag scores like a word that occurs once. */
export function tagPlan(
  scope: SearchScope,
  { field, term, match }: Extract<Query, { kind: "tag" }>,
  { scoring, scoredTerms }: Omit<WordOptions, "language">,
): Plan {
  const postings = scope.contents.postings[field];
  const readerOf = (run: TermRun): Plan["run"] => {
    const name = `${TAG_MARK}${field}:${run.term}`;
    if (sizeOf(run) > 0) scoredTerms?.set(name, run);
    return (within) => {
      const scoreOf = sizeOf(run) === 0 ? undefined : scoring?.ofTerm(name, sizeOf(run));
      const rate = (_: MapEntry, id: number): number =>
        scope.hasExpired(id, field) ? NaN : (scoreOf?.(1, id) ?? 0);
      return readTerm(scope, run, within, rate, scoreOf !== undefined);
    };
  };
  if (match === "exact") {
    const run = postings.withTerm(term);
    return { estimate: sizeOf(run), run: readerOf(run) };
  }
  const pattern = scope.patternOf(term, match);
  const candidates = postings.withPrefix(pattern.prefix);
  const runs = (): readonly IdRun[] =>
    match === "prefix" ? [candidates] : expand(scope, postings, pattern);
  const plan = valuePlan(scope, field, {
    estimate: sizeOf(candidates),
    ids: () => scope.idsIn(runs()),
    test: (tag) => pattern.test(tag as string),
  });
  if (scoring === null) return plan;
  const readers = expand(scope, postings, pattern, SCORED_TAGS_MAX).map(readerOf);
  return {
    estimate: plan.estimate,
    run(within) {
      const { ids } = plan.run(within);
      const parts = readers.map((read) => read(ids));
      return scored(ids, [scope.union(parts, true)]);
    },
  };
}

export function rangePlan(scope: SearchScope, query: Extract<Query, { kind: "range" }>): Plan {
  const { field, min, max, excludesMin, excludesMax } = query;
  const run = scope.contents.postings[field].between(min, max, excludesMin, excludesMax);
  return valuePlan(scope, field, {
    estimate: sizeOf(run),
    ids: () => scope.idsIn([run]),
    test: (term) => {
      const number = term as number;
      return (
        (excludesMin ? number > min : number >= min) && (excludesMax ? number < max : number <= max)
      );
    },
  });
}

/** A position is indexed as the score that GEOADD would give it. */
export function circlePlan(scope: SearchScope, query: Extract<Query, { kind: "circle" }>): Plan {
  const postings = scope.contents.postings[query.field];
  const shape = circle(query, query.radiusMeters);
  const runs = searchCells(shape).map((cell) =>
    postings.between(firstScoreIn(cell), firstScoreIn(cell, 1), false, true),
  );
  scope.charge(2 * runs.length * SEEK_NS);
  const test = (score: string | number): boolean => {
    scope.charge(DISTANCE_NS);
    return !Number.isNaN(distanceWithin(shape, positionOf(score as number)));
  };
  return valuePlan(scope, query.field, {
    estimate: runs.reduce((sum, run) => sum + sizeOf(run), 0),
    ids: () => scope.idsIn(runs, (entry) => test(numberOfPosting(entry))),
    test,
  });
}

/** Reads the postings, or tests the records of `within` if that is cheaper. */
function valuePlan(
  scope: SearchScope,
  field: number,
  source: { estimate: number; ids(): Uint32Array; test(term: string | number): boolean },
): Plan {
  const { estimate } = source;
  const run = (within: Uint32Array | null): Uint32Array => {
    if (within !== null && within.length * POSTINGS_PER_RECORD < estimate) {
      return kept(within, (id) => scope.termsOf(id, field).some((term) => source.test(term)));
    }
    const ids = kept(source.ids(), (id) => !scope.hasExpired(id, field));
    return within === null ? ids : keptIn(ids, within);
  };
  return { estimate, run: (within) => ({ ids: run(within), scores: null }) };
}

function expand(
  scope: SearchScope,
  postings: Postings,
  { prefix, test }: TermPattern,
  most = Infinity,
): TermRun[] {
  return termsIn(
    postings.withPrefix(prefix),
    (term) => {
      scope.charge(SEEK_NS);
      scope.chargeText(term);
      const isMatch = test(term);
      if (isMatch) scope.charge(0, RUN_BYTES + term.length);
      return isMatch;
    },
    most,
  );
}

function readVariant(
  scope: SearchScope,
  variant: Variant,
  scoring: Scoring | null,
  within: Uint32Array | null,
): Matches {
  const { run, fields } = variant;
  const scoreOf = scoring?.ofTerm(nameOf(variant), sizeOf(run));
  const hasFrequencies = !scope.contents.definition.options.includes("NOFREQS");
  const checksFields = fields !== null || scope.hasExpiredDocuments;
  let current = 0;
  const isWanted = (field: number): boolean =>
    includes(scope, fields, field) && !scope.hasExpired(current, field);
  const rate = (entry: MapEntry, id: number): number => {
    current = id;
    if (checksFields && !isInFields(entry, isWanted)) return NaN;
    return scoreOf === undefined ? 0 : scoreOf(hasFrequencies ? frequencyOf(entry) : 1, id);
  };
  return readTerm(scope, run, within, rate, scoreOf !== undefined);
}

/** `rate` returns a posting's score, or NaN to leave it out. */
function readTerm(
  scope: SearchScope,
  run: TermRun,
  within: Uint32Array | null,
  rate: (entry: MapEntry, id: number) => number,
  isScored: boolean,
): Matches {
  const size = sizeOf(run);
  const most = Math.min(size, within?.length ?? size);
  if (most === 0) return NO_MATCHES;
  const looksUp = within !== null && within.length * POSTINGS_PER_LOOKUP < size;
  scope.charge(looksUp ? most * SEEK_NS : SEEK_NS + size * 2 * WALK_NS, most * (isScored ? 12 : 4));
  const ids = new Uint32Array(most);
  const scores = isScored ? new Float64Array(most) : null;
  let count = 0;
  const add = (entry: MapEntry | null, id: number): void => {
    const score = entry === null ? NaN : rate(entry, id);
    if (Number.isNaN(score)) return;
    if (scores !== null) scores[count] = score;
    ids[count++] = id;
  };
  if (looksUp) for (const id of within) add(postingOf(run, id), id);
  else {
    for (
      let left = size, at = 0, entry = run.map.at(run.start);
      left > 0;
      left--, entry = run.map.next()
    ) {
      const id = idOf(entry!);
      if (within !== null) at = seek(within, id, at);
      if (within === null || (at < within.length && within[at] === id)) add(entry, id);
    }
  }
  return { ids: ids.subarray(0, count), scores: scores && scores.subarray(0, count) };
}

function includes(scope: SearchScope, fields: Variant["fields"], field: number): boolean {
  if (fields === null) return true;
  // Each comparison is charged as one nanosecond.
  scope.charge(fields.length);
  return fields.includes(field);
}

function nameOf({ run, isStem }: Variant): string {
  return isStem ? STEM_MARK + run.term : run.term;
}

function sizeOf({ start, end }: IdRun): number {
  return end - start;
}
