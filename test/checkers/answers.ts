/**
 * Checks a history of the semantic cache. Entries are stored under the embedding of their question, found by
 * similarity, and removed by deletion, invalidation or expiry. A successful search must show none of these anomalies:
 *
 *   gone      it finds an entry that was removed before the search began
 *   missed    it finds nothing although a matching entry exists
 *   hidden    it returns a worse entry than the best: the same question comes first, then the nearest vector
 *   untrue    the similarity is wrong or below the threshold, or the namespace was not requested
 *   phantom   it finds an entry that was never inserted, or whose insert failed
 *
 * A search must reflect every reply that its own node gave before it began. A linearizable search that finds nothing
 * must reflect the replies of all nodes, and so must every deletion and invalidation.
 *
 * A removal with an unknown outcome may take effect at any time, so the entry may be either present or absent from then
 * on.
 */
import type { Outcome } from "./history.ts";
import { isCloser, isSame, mayMatch, similarityOf, surelyMatches } from "./answer-matching.ts";

export interface KeptAnswer {
  /** The entry's text, which is unique among all entries. */
  readonly text: string;
  readonly place: string;
  readonly question: string;
  readonly embedding: readonly number[];
  /** The entry's TTL, or null if it never expires and is never evicted. */
  readonly lifeMs: number | null;
}

export interface Asked {
  readonly embedding: readonly number[];
  readonly similarityMin: number;
}

export interface SearchInput extends Asked {
  readonly kind: "search";
  /** The namespaces, in the order in which they are searched. */
  readonly places: readonly string[];
  /** The question's text. If it is empty, only the vector is matched. */
  readonly question: string;
}

export type AnswerInput =
  | { readonly kind: "insert"; readonly answer: KeptAnswer }
  | { readonly kind: "remove"; readonly text: string }
  | (Asked & { readonly kind: "invalidate"; readonly place: string })
  | SearchInput
  /** A lookup by ID. */
  | { readonly kind: "look up"; readonly text: string };

export interface FoundText {
  readonly text: string;
  readonly place: string;
  readonly similarity: number;
  readonly isExact: boolean;
}

/** The result of a successful operation. */
export interface AnswerOutput {
  /** The hits of a search, and the texts of the deleted entries. */
  readonly found: readonly FoundText[];
  readonly ended: readonly string[];
  /** The expiring entries that the node still held when it replied. */
  readonly held: ReadonlySet<string>;
}

export interface AnswerOperation {
  /** The node that received the request. */
  readonly node: string;
  readonly isLinearizable: boolean;
  readonly startMs: number;
  readonly endMs: number;
  readonly outcome: Outcome;
  /** The cluster's logical time on that node, by which entries expire. */
  readonly clock: { readonly startMs: number; readonly endMs: number };
  readonly input: AnswerInput;
  readonly output: AnswerOutput | null;
}

interface Moment {
  readonly node: string;
  readonly ms: number;
}

/** The observations of one entry. */
interface Life {
  readonly answer: KeptAnswer;
  readonly insert: AnswerOperation;
  /** The replies that showed the entry to exist. */
  readonly seen: Moment[];
  /** The replies that showed it to be removed. */
  readonly ended: Moment[];
  /** The operations that may have removed it. */
  readonly endings: AnswerOperation[];
}

/** Returns one sentence per violation. */
export function checkAnswers(operations: readonly AnswerOperation[]): string[] {
  const lives = new Map<string, Life>();
  for (const insert of operations) {
    if (insert.input.kind !== "insert") continue;
    const { answer } = insert.input;
    lives.set(answer.text, { answer, insert, seen: [], ended: [], endings: [] });
  }
  for (const operation of operations) noteWhatIsSeen(operation, lives);
  for (const operation of operations) noteRemovals(operation, lives);
  return operations.flatMap((operation) => {
    const problem = operation.outcome === "ok" ? problemOf(operation, lives) : null;
    return problem === null ? [] : [`answers, ${problem} (${describe(operation)})`];
  });
}

function noteWhatIsSeen(operation: AnswerOperation, lives: ReadonlyMap<string, Life>): void {
  const { input, output, outcome, node, endMs: ms } = operation;
  if (outcome !== "ok") return;
  const texts = input.kind === "insert" ? [input.answer.text] : textsIn(output);
  for (const text of texts) lives.get(text)?.seen.push({ node, ms });
}

function noteRemovals(operation: AnswerOperation, lives: ReadonlyMap<string, Life>): void {
  const { input, output, outcome, node, endMs: ms } = operation;
  if (outcome === "fail" || (input.kind !== "remove" && input.kind !== "invalidate")) return;
  for (const life of lives.values()) {
    if (!mayRemove(operation, life)) continue;
    life.endings.push(operation);
    // An entry is gone if the reply lists it as deleted, or if it existed before and matches the request.
    const isReported = output?.ended.includes(life.answer.text) === true;
    const isAsked = input.kind === "remove" || surelyMatches(input, life.answer);
    const wasThere = life.seen.some((seen) => seen.ms < operation.startMs);
    if (outcome === "ok" && (isReported || (isAsked && wasThere))) life.ended.push({ node, ms });
  }
}

function mayRemove({ input }: AnswerOperation, { answer }: Life): boolean {
  if (input.kind === "remove") return input.text === answer.text;
  return input.kind === "invalidate" && input.place === answer.place && mayMatch(input, answer);
}

function problemOf(operation: AnswerOperation, lives: ReadonlyMap<string, Life>): string | null {
  const { input, output } = operation;
  switch (input.kind) {
    case "search":
      return problemOfSearch(operation, input, lives);
    case "look up": {
      const life = lives.get(input.text)!;
      const isFound = textsIn(output).includes(input.text);
      if (isFound)
        return wasRemoved(operation, life) ? `gone: ${input.text} is found by its id` : null;
      return mustBeVisible(operation, life, false)
        ? `missed: ${input.text} is not found by its id`
        : null;
    }
    case "remove": {
      const life = lives.get(input.text)!;
      if (textsIn(output).length > 0 || !mustBeVisible(operation, life, true)) return null;
      return `missed: ${input.text} exists, but the deletion removed nothing`;
    }
    case "invalidate": {
      const left = [...lives.values()].find((life) => {
        const isAsked = life.answer.place === input.place && surelyMatches(input, life.answer);
        return (
          isAsked &&
          !textsIn(output).includes(life.answer.text) &&
          mustBeVisible(operation, life, true)
        );
      });
      return left === undefined ? null : `missed: ${left.answer.text} was not invalidated`;
    }
    default:
      return null;
  }
}

function problemOfSearch(
  operation: AnswerOperation,
  search: SearchInput,
  lives: ReadonlyMap<string, Life>,
): string | null {
  const [found] = operation.output!.found;
  const inNamespaces = [...lives.values()].filter(({ answer }) =>
    search.places.includes(answer.place),
  );
  if (found === undefined) {
    const missed = inNamespaces.find(
      ({ answer }) => isWanted(search, answer) && isReported(answer.text),
    );
    return missed === undefined
      ? null
      : `missed: nothing is found although ${missed.answer.text} matches`;
  }
  const life = lives.get(found.text);
  const flaw = life === undefined ? "phantom" : flawOf(operation, search, found, life);
  if (life === undefined || flaw !== null) return `${flaw}: ${found.text} is found`;
  const better = inNamespaces.find(({ answer }) => {
    return (
      isBetter(search, answer, found, life.answer) &&
      mustBeVisible(operation, lives.get(answer.text)!, false)
    );
  });
  return better === undefined
    ? null
    : `hidden: ${found.text} is found although ${better.answer.text} is a better match`;

  function isReported(text: string): boolean {
    return mustBeVisible(operation, lives.get(text)!, operation.isLinearizable);
  }
}

function flawOf(
  operation: AnswerOperation,
  search: SearchInput,
  found: FoundText,
  life: Life,
): string | null {
  const { answer, insert } = life;
  if (insert.outcome === "fail" || insert.startMs > operation.endMs) return "phantom";
  if (wasRemoved(operation, life)) return "gone";
  if (found.place !== answer.place || !search.places.includes(answer.place)) return "untrue";
  if (found.isExact) return found.similarity === 1 && isAskedFor(search, answer) ? null : "untrue";
  const isTrue = isSame(found.similarity, similarityOf(search.embedding, answer.embedding));
  return isTrue && mayMatch(search, answer) ? null : "untrue";
}

function isAskedFor({ question }: SearchInput, answer: KeptAnswer): boolean {
  return question !== "" && question === answer.question;
}

function isWanted(search: SearchInput, answer: KeptAnswer): boolean {
  return isAskedFor(search, answer) || surelyMatches(search, answer);
}

/** An earlier namespace ranks first, then the exact question, then the similarity. */
function isBetter(
  search: SearchInput,
  answer: KeptAnswer,
  found: FoundText,
  given: KeptAnswer,
): boolean {
  const ahead = search.places.indexOf(given.place) - search.places.indexOf(answer.place);
  if (ahead !== 0) return ahead > 0 && isWanted(search, answer);
  if (found.isExact) return false;
  return isAskedFor(search, answer) || isCloser(search.embedding, answer, given);
}

/** Whether the entry existed throughout the operation, and the operation must reflect that. */
function mustBeVisible(operation: AnswerOperation, life: Life, seesAllNodes: boolean): boolean {
  const { startMs, endMs, node, output } = operation;
  const isKnown = life.seen.some(
    (seen) => seen.ms < startMs && (seesAllNodes || seen.node === node),
  );
  const mayBeRemoved = life.endings.some((end) => end !== operation && end.startMs <= endMs);
  const isHeld = life.answer.lifeMs === null || output!.held.has(life.answer.text);
  return isKnown && isHeld && !mayBeRemoved;
}

/** Whether the entry was removed before the operation began, and the operation must reflect that. */
function wasRemoved(operation: AnswerOperation, { answer, insert, ended }: Life): boolean {
  const { startMs, node, clock, isLinearizable } = operation;
  const isOld = answer.lifeMs !== null && clock.startMs > insert.clock.endMs + answer.lifeMs;
  if (isOld && insert.outcome === "ok") return true;
  return ended.some((end) => end.ms < startMs && (isLinearizable || end.node === node));
}

function textsIn(output: AnswerOutput | null): string[] {
  if (output === null) return [];
  return [...output.found.map(({ text }) => text), ...output.ended];
}

function describe({ node, startMs, endMs, isLinearizable, input }: AnswerOperation): string {
  const how = isLinearizable ? "linearizable " : "";
  return `${how}${input.kind} at ${node} from ${startMs} to ${endMs}: ${JSON.stringify(input)}`;
}
