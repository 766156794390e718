/** An input of ZUNION, ZINTER or ZDIFF: a sorted set, or a set whose members all have the score 1. */
import {
  ValueType,
  WALKED_RATIO,
  type ByteRange,
  type EntryRef,
  type KeyspaceApi,
  type ScoresReader,
  type SetReader,
  type SortedSetWalk,
} from "@ferrite/storage";
import type { KeyContext } from "../../command.ts";
import { refused, WRONG_TYPE } from "../../error-texts.ts";
import { findKeyToRead } from "../../lookup.ts";
import { FIRST_OWN_READER, OWN_READERS_MAX, setHas, ITERATION_READER } from "../../set-readers.ts";

export interface ScoredSource {
  readonly length: number;
  /** The current member. */
  readonly member: ByteRange;
  readonly score: number;
  /** Advances to the next member; false at the end. */
  next(): boolean;
  /**
   * This source's score for the current member of `other`, or NaN. `other` must iterate from its first member to its
   * last, and this source must not be iterated meanwhile.
   */
  scoreOfThat(other: ScoredSource): number;
}

/** The sources at the key arguments `[first, behind)`. Returns null after a WRONGTYPE reply. */
export function openSources(
  context: KeyContext,
  first: number,
  behind: number,
): ScoredSource[] | null {
  const { keyspace, reply } = context;
  const sources: ScoredSource[] = [];
  for (let index = first; index < behind; index++) {
    const ref = findKeyToRead(context, index);
    const type = ref === 0 ? ValueType.Set : keyspace.type(ref);
    if (type !== ValueType.Set && type !== ValueType.SortedSet) return refused(reply, WRONG_TYPE);
    const at = sources.length;
    if (at >= OWN_READERS_MAX) sources.push(new LazySource(context, ref, type === ValueType.Set));
    else if (type === ValueType.SortedSet) sources.push(new SortedSetSource(keyspace, ref));
    else sources.push(new SetSource(keyspace.sets.open(ref, context.nowMs, FIRST_OWN_READER + at)));
  }
  return sources;
}

/** A source beyond `OWN_READERS_MAX`, which holds a reader only while it is iterated. */
class LazySource implements ScoredSource {
  readonly length: number;
  readonly #context: KeyContext;
  readonly #ref: EntryRef;
  readonly #isSet: boolean;
  #walked: ScoredSource | null = null;

  constructor(context: KeyContext, ref: EntryRef, isSet: boolean) {
    const { keyspace, nowMs } = (this.#context = context);
    this.#ref = ref;
    this.#isSet = isSet;
    this.length = isSet ? keyspace.sets.open(ref, nowMs).length : keyspace.sortedSets.length(ref);
  }

  get member(): ByteRange {
    return this.#walked!.member;
  }

  get score(): number {
    return this.#walked!.score;
  }

  next(): boolean {
    const { keyspace, nowMs } = this.#context;
    this.#walked ??= this.#isSet
      ? new SetSource(keyspace.sets.open(this.#ref, nowMs, ITERATION_READER))
      : new SortedSetSource(keyspace, this.#ref);
    if (this.#walked.next()) return true;
    this.#walked = null;
    return false;
  }

  scoreOfThat({ member }: ScoredSource): number {
    if (this.#isSet) return setHas(this.#context, this.#ref, member) ? 1 : NaN;
    return this.#context.keyspace.sortedSets.find(
      this.#ref,
      member.buffer,
      member.start,
      member.end,
    );
  }
}

class SetSource implements ScoredSource {
  readonly length: number;
  readonly member: SetReader;
  readonly score = 1;

  constructor(set: SetReader) {
    this.member = set;
    this.length = set.length;
  }

  next(): boolean {
    return this.member.next();
  }

  scoreOfThat(other: ScoredSource): number {
    const { buffer, start, end } = other.member;
    const isHere =
      other instanceof SetSource
        ? this.member.hasThatOf(other.member)
        : this.member.has(buffer, start, end);
    return isHere ? 1 : NaN;
  }
}

class SortedSetSource implements ScoredSource {
  readonly length: number;
  readonly member: ScoresReader | SortedSetWalk;
  readonly #byHash: ScoresReader | null;
  readonly #keyspace: KeyspaceApi;
  readonly #ref: EntryRef;

  constructor(keyspace: KeyspaceApi, ref: EntryRef) {
    this.#keyspace = keyspace;
    this.#ref = ref;
    this.length = keyspace.sortedSets.length(ref);
    this.#byHash = keyspace.sortedSets.walkByHash(ref);
    this.member = this.#byHash ?? keyspace.sortedSets.walk(ref, 0, this.length, false);
  }

  get score(): number {
    return this.member.score;
  }

  next(): boolean {
    return this.member.next();
  }

  scoreOfThat(other: ScoredSource): number {
    const beside = other instanceof SortedSetSource ? other.#byHash : null;
    if (beside !== null && this.#byHash !== null && this.length <= other.length * WALKED_RATIO) {
      return this.#byHash.scoreOfThat(beside);
    }
    const { buffer, start, end } = other.member;
    return this.#keyspace.sortedSets.find(this.#ref, buffer, start, end);
  }
}
