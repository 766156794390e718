/**
 * Evaluates the filter of a query into a set of documents with scores. An intersection starts with its most selective operand and
 * passes the matches on to the next, so the time depends on that operand's matches and not on the size of the index.
 */
import { SEEK_NS } from "../../engine/commands/costs.ts";
import type { MatchRequest, Proximity, Query, VectorRange } from "../../engine/search/query.ts";
import { kept, keptIn, scored, type Matches } from "./id-sets.ts";
import type { IdRun } from "./postings.ts";
import { Scoring } from "./scoring.ts";
import type { SearchScope } from "./search-scope.ts";
import { circlePlan, rangePlan, tagPlan, wordPlan, type Plan } from "./term-plans.ts";
import { areClose, distanceOf } from "./word-positions.ts";

const POSITION_NS = 20;

interface Node extends Plan {
  readonly operands?: readonly Plan[];
}

export class FilterPlan {
  /** The vector ranges of the filter, in the order in which they are written. */
  readonly ranges: VectorRange[] = [];
  /** The postings of each term that can add to a score. */
  readonly scoredTerms: Map<string, IdRun> = new Map();
  readonly #scope: SearchScope;
  readonly #language: string | null;
  readonly #scoring: Scoring | null;
  readonly #scoresTags: boolean;
  readonly #root: Node;

  constructor(scope: SearchScope, { command, filter, language, scorer, statistics }: MatchRequest) {
    // As in Redis, tags only filter a hybrid search.
    this.#scoresTags = command !== "ft.hybrid";
    this.#scope = scope;
    this.#language = language;
    this.#scoring = scorer && new Scoring(scope, scorer, statistics);
    this.#root = this.#planOf(filter, this.#scoring);
  }

  get estimate(): number {
    return Math.min(this.#root.estimate, this.#scope.contents.documentCount);
  }

  /** Returns the unexpired matches that the user may read, with their final scores. The IDs of `within` must be in use. */
  run(within: Uint32Array | null = null): Matches {
    const scope = this.#scope;
    const scoring = this.#scoring;
    const matches = this.#root.run(within);
    const ids = scope.visible(matches.ids);
    if (scoring === null) return { ids, scores: null };
    scope.chargeIds(3 * ids.length);
    const sums = ids === matches.ids ? matches.scores : scored(ids, [matches]).scores;
    const operands = (scoring.usesDistance && this.#root.operands) || [];
    const scores = new Float64Array(ids.length);
    for (let at = 0; at < ids.length; at++) {
      const distance = operands.length < 2 ? 1 : distanceOf(this.#positions(operands, ids[at]));
      // Extreme weights can overflow to NaN, which cannot be sorted.
      scores[at] = scoring.finish(sums === null ? 0 : sums[at], ids[at], distance) || 0;
    }
    return { ids, scores };
  }

  #planOf(query: Query, scoring: Scoring | null): Node {
    const scope = this.#scope;
    scope.charge(2 * SEEK_NS);
    switch (query.kind) {
      case "all":
        return this.#ofAll((ids) => ({
          ids,
          scores: scoring && new Float64Array(ids.length).fill(1),
        }));
      case "word": {
        const scoredTerms = scoring && this.scoredTerms;
        return wordPlan(scope, query, { language: this.#language, scoring, scoredTerms });
      }
      case "tag": {
        const ofTags = this.#scoresTags ? scoring : null;
        return tagPlan(scope, query, { scoring: ofTags, scoredTerms: ofTags && this.scoredTerms });
      }
      case "range":
        return rangePlan(scope, query);
      case "circle":
        return circlePlan(scope, query);
      case "keys":
        return this.#ofKeys(query.keys);
      case "missing":
        return this.#ofAll((ids) =>
          unscored(kept(ids, (id) => scope.valuesOf(id, query.field) === null)),
        );
      case "and":
        return this.#intersection(
          query.operands.map((operand) => this.#planOf(operand, scoring)),
          query.proximity,
        );
      case "or":
        return this.#union(query.operands.map((operand) => this.#planOf(operand, scoring)));
      case "not": {
        const plan = this.#planOf(query.operand, null);
        return this.#ofAll((ids) => unscored(keptIn(ids, plan.run(ids).ids, false)));
      }
      case "optional": {
        const plan = this.#planOf(query.operand, scoring);
        return { ...plan, ...this.#ofAll((ids) => scored(ids, scoring ? [plan.run(ids)] : [])) };
      }
      case "weighted": {
        const plan = this.#planOf(query.operand, scoring);
        const run = (within: Uint32Array | null): Matches => {
          const { ids, scores } = plan.run(within);
          scope.chargeIds(2 * ids.length);
          return { ids, scores: scores && scores.map((score) => score * query.weight) };
        };
        return { ...plan, run };
      }
      case "vectorRange":
        break;
    }
    return this.#ofVectorRange(query);
  }

  /** A plan that cannot find matches by itself and tests every candidate. It runs last in an intersection. */
  #ofAll(run: (ids: Uint32Array) => Matches): Plan {
    const scope = this.#scope;
    return {
      estimate: Infinity,
      run: (within) => {
        const ids = within ?? scope.allIds();
        scope.chargeIds(3 * ids.length);
        return run(ids);
      },
    };
  }

  #intersection(operands: readonly Plan[], given: Proximity | undefined): Node {
    const scope = this.#scope;
    const proximity = scope.contents.definition.options.includes("NOOFFSETS") ? undefined : given;
    const bySize = [...operands.keys()].sort(
      (one, other) => operands[one].estimate - operands[other].estimate || 0,
    );
    const run = (within: Uint32Array | null): Matches => {
      const parts: Matches[] = [];
      let ids = within;
      for (const at of bySize) {
        ({ ids } = parts[at] = operands[at].run(ids));
        scope.chargeIds(ids.length);
        if (ids.length === 0) return unscored(ids);
      }
      ids ??= scope.allIds();
      if (proximity) ids = kept(ids, (id) => areClose(this.#positions(operands, id), proximity));
      return scored(ids, parts);
    };
    return this.#node(operands, operands[bySize[0]]?.estimate ?? Infinity, run);
  }

  #union(operands: readonly Plan[]): Node {
    const estimate = operands.reduce((sum, plan) => sum + plan.estimate, 0);
    return this.#node(operands, estimate, (within) =>
      this.#scope.union(
        operands.map((plan) => plan.run(within)),
        this.#scoring?.takesBest === true,
      ),
    );
  }

  #node(operands: readonly Plan[], estimate: number, run: Plan["run"]): Node {
    const positions = (id: number): number[] =>
      this.#positions(operands, id)
        .flat()
        .sort((one, other) => one - other);
    return operands.some((plan) => plan.positions)
      ? { estimate, run, operands, positions }
      : { estimate, run };
  }

  /** Returns the positions of each operand that has a word in the document. */
  #positions(operands: readonly Plan[], id: number): (readonly number[])[] {
    const lists = operands
      .map((plan) => plan.positions?.(id) ?? [])
      .filter(({ length }) => length > 0);
    // Comparing the lists takes a step per list for each position.
    const count = lists.reduce((sum, { length }) => sum + length, 0);
    this.#scope.charge((operands.length + count * lists.length) * POSITION_NS);
    return lists;
  }

  #ofKeys(keys: readonly string[]): Plan {
    const scope = this.#scope;
    scope.charge(keys.length * SEEK_NS);
    const ids = scope.idsIn([keys.flatMap((key) => scope.contents.idOfKey(key) ?? [])]);
    return { estimate: ids.length, run: (within) => unscored(within ? keptIn(ids, within) : ids) };
  }

  #ofVectorRange(range: VectorRange): Plan {
    const scope = this.#scope;
    const name = `range ${this.ranges.push(range)}`;
    // In an intersection, more selective operands run first. If they leave few candidates, those are compared directly
    // instead of asking the vector thread.
    const estimate = scope.contents.vectors.get(range.field)!.size;
    const run = (within: Uint32Array | null): Matches => {
      const asks = scope.mayAsk(range, Math.min(estimate, within?.length ?? estimate));
      const near = asks ? scope.askWithin(name, range, range.radius) : null;
      const candidates = near && within ? keptIn(near, within) : (near ?? within ?? scope.allIds());
      return unscored(kept(candidates, (id) => (scope.distance(id, range) ?? NaN) <= range.radius));
    };
    return { estimate, run };
  }
}

function unscored(ids: Uint32Array): Matches {
  return { ids, scores: null };
}
