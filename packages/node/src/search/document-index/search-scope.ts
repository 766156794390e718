/**
 * The context of one run of a search: the documents that are unexpired and readable, the work budget, and the vector
 * thread's replies.
 */
import { SEEK_NS, WALK_NS } from "../../engine/commands/costs.ts";
import type { SearchContext } from "../../engine/commands/views/document-search-view.ts";
import type { VectorQuery } from "../../engine/search/query.ts";
import { InvalidDocument, type DocumentReader, type FieldValues } from "./document-reader.ts";
import { lengthOf, type Candidates, type ThreadQuestion } from "./field-vectors.ts";
import type { IndexContents } from "./index-contents.ts";
import { termsOf, visitRun, type IdRun } from "./postings.ts";

/** Cost per byte of text that is decoded or split into words. */
const TEXT_NS = 40;
const DIMENSION_NS = 3;
/** Work is charged in steps of this size, because a charge costs more than reading a posting. */
const CHARGE_STEP_NS = 100_000;

export interface ThreadReply {
  readonly question: ThreadQuestion;
  /** Null: the thread was lost, so the search scans instead. */
  readonly candidates: Candidates | null;
}

/** Ends a run that needs a reply of the vector thread. The search runs again when `replied` resolves. */
export class AwaitedReply extends Error {
  readonly replied: Promise<void>;

  constructor(replied: Promise<void>) {
    super("the search waits for the vector thread");
    this.replied = replied;
  }
}

export interface ScopeParts {
  readonly context: SearchContext;
  readonly contents: IndexContents;
  readonly reader: DocumentReader;
  /** Null: the user may read every key. */
  readonly mayRead: ((key: string) => boolean) | null;
  /** Kept between the runs of one search. Null: the search cannot wait. */
  readonly replies: Map<string, ThreadReply> | null;
}

export class SearchScope {
  readonly contents: IndexContents;
  readonly #parts: ScopeParts;
  /** Documents that have passed a deadline, as they are now; null if they are gone. */
  readonly #due = new Map<number, FieldValues | null>();
  readonly #queryLengths = new Map<VectorQuery, number>();
  #unchargedNs = 0;
  /** The document that was read last, since a query usually tests it several times. */
  #last: { readonly id: number; values: FieldValues; readonly terms: string[][] } | null = null;

  constructor(parts: ScopeParts) {
    const { contents, context, reader } = parts;
    this.contents = contents;
    this.#parts = parts;
    for (const id of this.idsIn([contents.due(context.nowMs)])) {
      this.charge(4 * SEEK_NS);
      const document = reader.read(context.keyspace, contents.keyOf(id)!, context.nowMs);
      this.#due.set(id, document instanceof InvalidDocument ? null : (document?.values ?? null));
    }
  }

  charge(workNs: number, temporaryBytes = 0): void {
    this.#unchargedNs += workNs;
    if (this.#unchargedNs < CHARGE_STEP_NS && temporaryBytes === 0) return;
    this.#parts.context.budget?.require(this.#unchargedNs, temporaryBytes);
    this.#unchargedNs = 0;
  }

  /** Returns the IDs in ascending order, without duplicates. */
  idsIn(sources: readonly (IdRun | Iterable<number>)[]): Uint32Array {
    let ids = new Uint32Array(16);
    let count = 0;
    const add = (id: number): void => {
      if (count === ids.length) {
        this.charge(0, 2 * ids.byteLength);
        const longer = new Uint32Array(2 * count);
        longer.set(ids);
        ids = longer;
      }
      ids[count++] = id;
    };
    const step = (bytes: number): void => this.charge(2 * WALK_NS + bytes * 2 * TEXT_NS);
    for (const source of sources) {
      if (Symbol.iterator in source) for (const id of source) add(id);
      else visitRun(source, add, step);
    }
    const sorted = ids.subarray(0, count).sort();
    let unique = 0;
    for (const id of sorted) if (unique === 0 || id !== sorted[unique - 1]) sorted[unique++] = id;
    return sorted.subarray(0, unique);
  }

  /** False for a document that has expired, or that the user may not read. */
  isVisible(id: number): boolean {
    const { mayRead } = this.#parts;
    if (this.#due.size > 0 && this.#due.get(id) === null) return false;
    return mayRead === null || mayRead(this.keyOf(id));
  }

  /** Whether a field may have expired, so that postings can be out of date. */
  hasOutdatedPostings(id: number): boolean {
    return this.#due.size > 0 && this.#due.has(id);
  }

  keyOf(id: number): string {
    const key = this.contents.keyOf(id)!;
    this.charge(SEEK_NS + key.length);
    return key;
  }

  valuesOf(id: number, field: number): readonly string[] | null {
    if (this.#last?.id !== id) {
      const { values, sizeBytes } = this.contents.recordOf(id);
      this.charge(2 * SEEK_NS + sizeBytes * DIMENSION_NS);
      this.#last = { id, values: this.#due.get(id) ?? values, terms: [] };
    }
    const values = this.#last.values[field];
    this.charge(WALK_NS * (1 + (values?.length ?? 0)));
    return values;
  }

  /** The tags or words of a field. */
  termsOf(id: number, field: number): readonly string[] {
    const values = this.valuesOf(id, field) ?? [];
    const { terms } = this.#last!;
    if (terms[field] === undefined) {
      for (const value of values) this.chargeText(value);
      terms[field] = termsOf(
        this.contents.definition.fields[field],
        values,
        this.contents.stopWords,
      );
    }
    this.charge(terms[field].length * TEXT_NS);
    return terms[field];
  }

  chargeText(text: string): void {
    this.charge(text.length * TEXT_NS);
  }

  queryLength(query: VectorQuery): number {
    let length = this.#queryLengths.get(query);
    if (length === undefined) this.#queryLengths.set(query, (length = lengthOf(query.vector)));
    return length;
  }

  /** Null: the document has no such vector. */
  distance(id: number, query: VectorQuery): number | null {
    if (this.hasOutdatedPostings(id) && (this.#due.get(id)?.[query.field] ?? null) === null) {
      return null;
    }
    this.charge(SEEK_NS + query.vector.length * DIMENSION_NS);
    const vectors = this.contents.vectors.get(query.field)!;
    return vectors.distance(id, query.vector, this.queryLength(query));
  }

  /** Whether the thread can help to search among this many documents. */
  mayAsk(query: VectorQuery, count: number): boolean {
    const vectors = this.contents.vectors.get(query.field)!;
    const hasThread = this.#parts.replies !== null && vectors.isInThread;
    return hasThread && !vectors.isFew(count) && this.queryLength(query) > 0;
  }

  /** The reply that an earlier run has asked for under this name. Otherwise it asks, and throws `AwaitedReply`. */
  ask(name: string, query: VectorQuery, question: ThreadQuestion): ThreadReply {
    const replies = this.#parts.replies!;
    const reply = replies.get(name);
    if (reply !== undefined) return reply;
    const asked = this.contents.vectors.get(query.field)!.ask(question);
    throw new AwaitedReply(
      asked.then((candidates) => void replies.set(name, { question, candidates })),
    );
  }

  /** Like `ask`, for all vectors within a distance. Null: the reply does not cover that distance, or the thread was lost. */
  askWithin(name: string, query: VectorQuery, distance: number): Uint32Array | null {
    const vectors = this.contents.vectors.get(query.field)!;
    const similarityMin = vectors.cosineMin(distance, this.queryLength(query));
    const asked = { kind: "within", query: query.vector, similarityMin } as const;
    const { question, candidates } = this.ask(name, query, asked);
    if (candidates === null || !(question.similarityMin! <= similarityMin)) return null;
    return this.idsIn([candidates.found, candidates.others]);
  }
}
