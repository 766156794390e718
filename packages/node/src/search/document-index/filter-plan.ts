/**
 * Evaluates the filter of a query. The postings of its most selective part name the candidates, and each candidate is tested against
 * the rest, so the time depends on that part's matches and not on the size of the index.
 */
import { SEEK_NS } from "../../engine/commands/costs.ts";
import type { Query, VectorRange } from "../../engine/search/query.ts";
import { wordsOf } from "../../engine/search/terms.ts";
import { termMatches, type IdRun } from "./postings.ts";
import type { SearchScope } from "./search-scope.ts";

interface Plan {
  /** An upper bound on the number of matches. */
  readonly estimate: number;
  /** Every candidate matches. */
  readonly isExact: boolean;
  sources(): (IdRun | Iterable<number>)[];
}

export class FilterPlan {
  /** The vector ranges of the filter, in the order in which they are written. */
  readonly ranges: VectorRange[] = [];
  readonly #scope: SearchScope;
  readonly #query: Query;
  readonly #plan: Plan;

  constructor(scope: SearchScope, query: Query) {
    this.#scope = scope;
    this.#query = query;
    this.#plan = this.#planOf(query);
  }

  get estimate(): number {
    return Math.min(this.#plan.estimate, this.#scope.contents.documentCount);
  }

  forEach(visit: (id: number) => void): void {
    const scope = this.#scope;
    const { isExact } = this.#plan;
    for (const id of scope.idsIn(this.#plan.sources())) {
      const isKnown = isExact && !scope.hasOutdatedPostings(id);
      if (isKnown ? scope.isVisible(id) : this.matches(id)) visit(id);
    }
  }

  /** The ID must be in use. */
  matches(id: number): boolean {
    return this.#scope.isVisible(id) && this.#test(this.#query, id);
  }

  #planOf(query: Query): Plan {
    const { contents } = this.#scope;
    this.#scope.charge(2 * SEEK_NS);
    switch (query.kind) {
      case "all":
        return planOfRun(contents.all(), true);
      case "term":
        return planOfRun(contents.postings[query.field].withTerm(query.term, query.match), true);
      case "range": {
        const { field, min, max, excludesMin, excludesMax } = query;
        return planOfRun(
          contents.postings[field].between(min, max, excludesMin, excludesMax),
          true,
        );
      }
      case "phrase": {
        const postings = contents.postings[query.field];
        return smallest(
          query.words.map((word) => planOfRun(postings.withTerm(word, "exact"), false)),
        );
      }
      case "and": {
        const plans = query.operands.map((operand) => this.#planOf(operand));
        if (plans.length === 0) return planOfRun(contents.all(), true);
        return plans.length === 1 ? plans[0] : { ...smallest(plans), isExact: false };
      }
      case "or": {
        const plans = query.operands.map((operand) => this.#planOf(operand));
        return {
          estimate: plans.reduce((sum, { estimate }) => sum + estimate, 0),
          isExact: plans.every(({ isExact }) => isExact),
          sources: () => plans.flatMap((plan) => plan.sources()),
        };
      }
      case "not":
        // The operand is planned only to collect its vector ranges.
        this.#planOf(query.operand);
        return planOfRun(contents.all(), false);
      case "missing":
        return planOfRun(contents.all(), false);
      case "vectorRange":
        break;
    }
    return this.#planOfRange(query);
  }

  #planOfRange(range: VectorRange): Plan {
    const scope = this.#scope;
    const { contents } = scope;
    const name = `range ${this.ranges.push(range)}`;
    const { size } = contents.vectors.get(range.field)!;
    const asks = scope.mayAsk(range, size);
    const isInUse = (id: number): boolean => contents.keyOf(id) !== null;
    return {
      // The thread is preferred to other parts of the filter unless they have few matches.
      estimate: size,
      isExact: false,
      sources: () => {
        const near = asks ? scope.askWithin(name, range, range.radius) : null;
        return [near?.filter(isInUse) ?? contents.all()];
      },
    };
  }

  #test(query: Query, id: number): boolean {
    const scope = this.#scope;
    switch (query.kind) {
      case "all":
        return true;
      case "and":
        return query.operands.every((operand) => this.#test(operand, id));
      case "or":
        return query.operands.some((operand) => this.#test(operand, id));
      case "not":
        return !this.#test(query.operand, id);
      case "missing":
        return scope.valuesOf(id, query.field) === null;
      case "term":
        return scope
          .termsOf(id, query.field)
          .some((term) => termMatches(term, query.term, query.match));
      case "phrase":
        return (scope.valuesOf(id, query.field) ?? []).some((text) => this.#has(text, query.words));
      case "range":
        return (scope.valuesOf(id, query.field) ?? []).some((text) => {
          const number = Number(text);
          const isAbove = query.excludesMin ? number > query.min : number >= query.min;
          return isAbove && (query.excludesMax ? number < query.max : number <= query.max);
        });
      case "vectorRange":
        break;
    }
    return (scope.distance(id, query) ?? NaN) <= query.radius;
  }

  #has(text: string, phrase: readonly string[]): boolean {
    const scope = this.#scope;
    scope.chargeText(text);
    const words = wordsOf(text, scope.contents.stopWords);
    return words.some((first, start) => {
      if (first !== phrase[0]) return false;
      scope.charge(10 * phrase.length);
      return phrase.every((word, at) => words[start + at] === word);
    });
  }
}

function planOfRun(run: IdRun, isExact: boolean): Plan {
  return { estimate: run.end - run.start, isExact, sources: () => [run] };
}

function smallest(plans: readonly Plan[]): Plan {
  return plans.reduce((best, plan) => (plan.estimate < best.estimate ? plan : best));
}
