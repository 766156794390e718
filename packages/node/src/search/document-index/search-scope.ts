/**
 * The context of one run of a search: the documents that are unexpired and readable, the work budget, and the vector
 * thread's replies. A search that needs a reply from that worker thread is aborted, and runs again when the reply is
 * there.
 */
import type { MapEntry } from "@ferrite/storage";
import { SEEK_NS, WALK_NS } from "../../engine/commands/costs.ts";
import type { SearchContext } from "../../engine/commands/views/document-search-view.ts";
import type { TermMatch, VectorQuery } from "../../engine/search/query.ts";
import {
  InvalidDocument,
  type DocumentReader,
  type FieldValues,
} from "../commands/document-reader.ts";
import { hasAngle, lengthOf, type Candidates, type ThreadQuestion } from "./field-vectors.ts";
import { distinct, kept, scored, unionOf, type Matches } from "./id-sets.ts";
import type { IndexAccess } from "./index-access.ts";
import type { DocumentRecord } from "./document-record.ts";
import { termsOf, type IndexContents } from "./index-contents.ts";
import { idOf, type IdRun } from "./postings.ts";
import { patternOf, type TermPattern } from "./term-patterns.ts";

/** Cost per byte of text that is decoded or split into words. */
const TEXT_NS = 40;
/** The cost of testing one word of a document against one operand. */
const WORD_NS = 30;
const DIMENSION_NS = 3;
/** Cost per ID of one pass over a set. */
const ID_NS = 20;
/** An estimate of how many keys can be walked in their order in the time of one lookup by ID. */
const KEYS_PER_LOOKUP = 32;
const KEY_BYTES = 64;
/** Heap per byte of a text that is split into words, if the words are as short as possible. */
const SPLIT_BYTES = 32;
/** Work is charged in steps of this size, because a charge costs more than reading a posting. */
const CHARGE_STEP_NS = 100_000;

export interface ThreadReply {
  readonly question: ThreadQuestion;
  /** Null: the thread has crashed, so the search scans instead. */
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
  readonly access: IndexAccess;
  /** Kept between the runs of one search. Null: the search cannot wait. */
  readonly replies: Map<string, ThreadReply> | null;
}

interface Word {
  readonly text: string;
  readonly field: number;
  readonly position: number;
  /** Set by the first operand that needs it, so that a word is stemmed only once. */
  stem: string | null | undefined;
}

interface OpenDocument {
  readonly id: number;
  readonly record: DocumentRecord;
  /** Whether reading its fields has been charged. */
  isCharged: boolean;
  words: readonly Word[] | undefined;
}

export class SearchScope {
  readonly contents: IndexContents;
  readonly access: IndexAccess;
  readonly #parts: ScopeParts;
  /** The current values of documents whose key or an indexed field has expired; null if the document is gone. */
  readonly #due = new Map<number, FieldValues | null>();
  readonly #queryLengths = new Map<VectorQuery, number>();
  #unchargedNs = 0;
  /** Only one document is split into words at a time, so only the largest is charged for. */
  #splitBytes = 0;
  /** The document that was read last, since a query usually tests it several times. */
  #last: OpenDocument | null = null;
  #allIds: Uint32Array | null = null;

  constructor(parts: ScopeParts) {
    const { contents, context, reader } = parts;
    this.contents = contents;
    this.access = parts.access;
    this.#parts = parts;
    for (const id of this.idsIn([contents.due(context.nowMs)])) {
      this.charge(4 * SEEK_NS);
      const document = reader.read(context.keyspace, contents.recordOf(id).key, context.nowMs);
      this.#due.set(id, document instanceof InvalidDocument ? null : (document?.values ?? null));
    }
  }

  charge(workNs: number, temporaryBytes = 0): void {
    this.#unchargedNs += workNs;
    if (this.#unchargedNs < CHARGE_STEP_NS && temporaryBytes === 0) return;
    this.#parts.context.budget?.require(this.#unchargedNs, temporaryBytes);
    this.#unchargedNs = 0;
  }

  /** Charges for passes over this many IDs, and for their memory. */
  chargeIds(count: number): void {
    this.charge(count * ID_NS, count < 1000 ? 0 : count * 4);
  }

  /** Returns the IDs in ascending order, without duplicates. `accepts` selects among the postings of runs. */
  idsIn(
    sources: readonly (IdRun | ArrayLike<number>)[],
    accepts?: (entry: MapEntry) => boolean,
  ): Uint32Array {
    const most = sources.reduce(
      (sum, one) => sum + ("start" in one ? one.end - one.start : one.length),
      0,
    );
    this.charge(most * 2 * WALK_NS, most * 8);
    const ids = new Uint32Array(most);
    let count = 0;
    for (const source of sources) {
      if (!("start" in source)) {
        ids.set(source, count);
        count += source.length;
        continue;
      }
      const { map, start, end } = source;
      for (let rank = start; rank < end; rank++) {
        const entry = (rank === start ? map.at(start) : map.next())!;
        if (accepts === undefined || accepts(entry)) ids[count++] = idOf(entry);
      }
    }
    return distinct(ids.subarray(0, count));
  }

  allIds(): Uint32Array {
    if (this.#allIds === null) this.chargeIds(this.contents.factors.length);
    return (this.#allIds ??= this.contents.allIds());
  }

  union(parts: readonly Matches[], takesBest: boolean): Matches {
    const found = parts.filter(({ ids }) => ids.length > 0);
    if (found.length === 1) return found[0];
    const count = found.reduce((sum, { ids }) => sum + ids.length, 0);
    // Each pass of the merge replaces the arrays of the one before, so only the time grows with their number.
    this.chargeIds(4 * count);
    this.charge(count * ID_NS * Math.max(0, Math.ceil(Math.log2(found.length + 1)) - 2));
    return scored(unionOf(found.map(({ ids }) => ids)), found, takesBest);
  }

  /** Returns the `count` IDs with the smallest keys, in that order. */
  inKeyOrder(ids: Uint32Array, count: number): readonly number[] {
    const { documentCount, factors } = this.contents;
    const stepsMax = Math.min(KEYS_PER_LOOKUP * ids.length, documentCount);
    // If the matches are spread evenly, walking all keys finds the first ones soon.
    if ((count * documentCount) / ids.length <= stepsMax) {
      this.charge(ids.length * ID_NS, factors.length + 8 * count);
      const isWanted = new Uint8Array(factors.length);
      for (let at = 0; at < ids.length; at++) isWanted[ids[at]] = 1;
      const first: number[] = [];
      let steps = 0;
      this.contents.walkByKey((id) => {
        if (isWanted[id] === 1) first.push(id);
        return first.length < count && ++steps < stepsMax;
      });
      this.charge(steps * WALK_NS);
      if (first.length === count) return first;
    }
    this.charge(ids.length * SEEK_NS, ids.length * KEY_BYTES);
    const keyed = Array.from(ids, (id) => ({ id, key: this.keyOf(id) }));
    keyed.sort((one, other) => (one.key < other.key ? -1 : 1));
    return keyed.slice(0, count).map(({ id }) => id);
  }

  /** Leaves out the documents that have expired, or that the user may not read. */
  visible(ids: Uint32Array): Uint32Array {
    const { mayRead } = this.access;
    if (mayRead === null && this.#due.size === 0) return ids;
    this.chargeIds(2 * ids.length);
    return kept(ids, (id) => this.#due.get(id) !== null && (mayRead?.(this.keyOf(id)) ?? true));
  }

  get hasExpiredDocuments(): boolean {
    return this.#due.size > 0;
  }

  /** Whether the field has expired, although its postings still exist. */
  hasExpired(id: number, field: number): boolean {
    return this.#due.size > 0 && this.#due.has(id) && (this.#due.get(id)?.[field] ?? null) === null;
  }

  patternOf(text: string, match: TermMatch): TermPattern {
    return patternOf(text, match, (workNs) => this.charge(workNs));
  }

  keyOf(id: number): string {
    const { key } = this.#open(id).record;
    this.charge(SEEK_NS + key.length);
    return key;
  }

  valuesOf(id: number, field: number): readonly string[] | null {
    const last = this.#open(id);
    if (!last.isCharged) this.charge(2 * SEEK_NS + last.record.sizeBytes * DIMENSION_NS);
    last.isCharged = true;
    const current = this.#due.get(id);
    const values = current ? current[field] : last.record.valuesOf(field);
    this.charge(WALK_NS * (1 + (values?.length ?? 0)));
    return values;
  }

  #open(id: number): OpenDocument {
    if (this.#last?.id !== id)
      this.#last = { id, record: this.contents.recordOf(id), isCharged: false, words: undefined };
    return this.#last;
  }

  /** Returns the tags or numbers under which a field is indexed. */
  termsOf(id: number, field: number): readonly (string | number)[] {
    const values = this.valuesOf(id, field) ?? [];
    for (const value of values) this.chargeText(value);
    return termsOf(this.contents.definition.fields[field], values);
  }

  /** Returns the positions of the wanted words in the document's TEXT fields. */
  positionsOf(id: number, isWanted: (word: Word) => boolean): number[] {
    const { text } = this.contents;
    const texts = text.fields.flatMap((field) => this.valuesOf(id, field) ?? []);
    if (texts.length === 0) return [];
    const last = this.#last!;
    if (last.words === undefined) {
      for (const value of texts) this.chargeText(value);
      const bytes = texts.reduce((sum, { length }) => sum + length * SPLIT_BYTES, 0);
      this.charge(0, Math.max(0, bytes - this.#splitBytes));
      this.#splitBytes = Math.max(this.#splitBytes, bytes);
      const words: Word[] = [];
      const { length } = this.contents.definition.fields;
      text.forEach(this.#due.get(id) ?? last.record.allValues(length), (word, field, position) =>
        words.push({ text: word, field, position, stem: undefined }),
      );
      last.words = words;
    }
    this.charge(last.words.length * WORD_NS);
    return last.words.filter(isWanted).map(({ position }) => position);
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
    if (this.hasExpired(id, query.field)) return null;
    const vectors = this.contents.vectors.get(query.field)!;
    const stored = vectors.of(id);
    this.charge(SEEK_NS + (stored?.byteLength ?? 0) * (DIMENSION_NS / 4));
    return stored && vectors.distance(stored, query.vector, this.queryLength(query));
  }

  /** Whether the thread can help to search among this many documents. */
  mayAsk(query: VectorQuery, count: number): boolean {
    const vectors = this.contents.vectors.get(query.field)!;
    const hasThread = this.#parts.replies !== null && vectors.isInThread;
    return hasThread && !vectors.isFew(count) && hasAngle(this.queryLength(query));
  }

  /**
   * Returns the thread's reply if an earlier run has asked under this name. Otherwise asks the thread and throws
   * `AwaitedReply`.
   */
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
    const vector = Float32Array.from(query.vector);
    const asked = { kind: "within", query: vector, similarityMin } as const;
    const { question, candidates } = this.ask(name, query, asked);
    if (candidates === null || !(question.similarityMin! <= similarityMin)) return null;
    return this.idsIn([candidates.found, candidates.others]);
  }
}
