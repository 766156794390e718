/** Puts what a payload holds under a key, as it is read. */
import type { ByteRange, EntryRef, KeyspaceApi } from "@ferrite/storage";
import type { EntryFields } from "../../rdb/entry-fields.ts";
import { RdbValueError } from "../../rdb/errors.ts";
import type {
  StreamConsumer,
  StreamFacts,
  StreamGroup,
  StreamPending,
  ValueVisitor,
  VectorElement,
  VectorSetFacts,
} from "../../rdb/value-visitor.ts";
import { CORRECTIONS_LEVEL, STREAM_STEMS_LEVEL, VECTOR_SETS_LEVEL } from "../../feature-level.ts";
import type { WriteContext } from "../command.ts";
import { RestoredStream } from "./restored-stream.ts";
import { RestoredVectorSet } from "../vector-set/restored-vector-set.ts";
import type { BudgetView } from "../views/budget-view.ts";
import { READ_NS, SEEK_NS, WALK_NS } from "../costs.ts";

/** Fields expire before. */
const DEADLINE_END_MS = 2 ** 48;

/** For each consumer group, consumer, pending entry and vector. */
const RECORD_NS = 5000;
const RECORD_BYTES = 256;

/** More than the keyspace can grow by when the buffered entries of a stream are written. */
const BUFFERED_BYTES_MAX: number = 64 * 1024;

export class RestoredValue implements ValueVisitor {
  protected readonly keyspace: KeyspaceApi;
  protected readonly key: ByteRange;
  protected readonly nowMs: number;
  protected readonly budget: BudgetView | undefined;
  readonly #featureLevel: number;
  #ref: EntryRef = 0;
  #stream: RestoredStream | null = null;
  #vectorSet: RestoredVectorSet | null = null;
  #finish: () => void = () => undefined;
  /** Elements, members, fields. */
  #parts = 0;

  /** The key has no value. */
  constructor(
    {
      keyspace,
      nowMs,
      featureLevel,
      budget,
    }: Pick<WriteContext, "keyspace" | "nowMs" | "featureLevel" | "budget">,
    key: ByteRange,
  ) {
    this.keyspace = keyspace;
    this.key = key;
    this.budget = budget;
    this.nowMs = nowMs;
    this.#featureLevel = featureLevel;
  }

  /** After all was read. False when there is nothing: Redis has no empty collections. */
  end(): boolean {
    this.#finish();
    return this.#parts > 0;
  }

  /** After an error: what there is belongs to the key, and goes with it. */
  abandon(): void {
    if (this.#stream === null) this.#finish();
    else this.#stream.abandon();
  }

  /** Whether a charge is refused depends on the size of the keyspace, so near the limit no stream entry may wait in a buffer. */
  beforeCharge(bytes: number): void {
    if (this.#stream === null || this.budget === undefined || bytes === 0) return;
    if (this.budget.memoryLeftBytes - bytes < BUFFERED_BYTES_MAX) this.#stream.flush();
  }

  string(value: Buffer): void {
    const times = { expireAtMs: 0, nowMs: this.nowMs };
    this.keyspace.setString(this.key, wholeOf(value), times);
    this.#parts = 1;
  }

  list(): void {
    const { writer } = this.keyspace.lists;
    writer.beginNew(this.key, "end", this.nowMs);
    this.#finish = () => writer.end();
  }

  element(buffer: Buffer, start: number, end: number): void {
    this.budget?.require(2 * WALK_NS, end - start + 2);
    this.keyspace.lists.writer.bulkRange(buffer, start, end);
    this.#parts += 1;
  }

  set(): void {
    this.keyspace.sets.edit(this.key, 0, this.nowMs);
  }

  member(member: Buffer): void {
    this.putMember(wholeOf(member));
  }

  sortedSet(): void {
    this.#ref = this.keyspace.sortedSets.make(this.key, this.nowMs);
  }

  scored(member: Buffer, score: number): void {
    this.putScored(wholeOf(member), score);
  }

  hash(): void {
    this.keyspace.hashes.edit(this.key, 0, this.nowMs);
  }

  field(name: Buffer, value: Buffer, expireAtMs: number): void {
    checkDeadline(expireAtMs);
    this.putField(wholeOf(name), wholeOf(value), expireAtMs);
  }

  stream(): void {
    this.#stream = new RestoredStream(this.keyspace.streams, this.key, {
      nowMs: this.nowMs,
      countsRead: this.#featureLevel >= CORRECTIONS_LEVEL,
      mayStem: this.#featureLevel >= STREAM_STEMS_LEVEL,
    });
    this.#finish = () => this.#stream?.end();
    // A stream may be empty.
    this.#parts = 1;
  }

  entry(id: Buffer, fields: EntryFields): void {
    const bytes = fields.bytes + 2 * fields.count;
    this.beforeCharge(bytes);
    this.budget?.require(SEEK_NS + fields.count * 2 * WALK_NS + bytes * READ_NS, bytes);
    this.#stream?.entry(id, fields);
  }

  streamFacts(facts: StreamFacts): void {
    this.#stream?.facts(facts);
  }

  group(group: StreamGroup): void {
    this.budget?.require(RECORD_NS, RECORD_BYTES);
    this.#stream?.group(group);
  }

  pending(pending: StreamPending): void {
    this.budget?.require(RECORD_NS, RECORD_BYTES);
    this.#stream?.pending(pending);
  }

  consumer(consumer: StreamConsumer): void {
    this.budget?.require(RECORD_NS, RECORD_BYTES);
    this.#stream?.consumer(consumer);
  }

  consumerPending(id: Buffer): void {
    this.#stream?.consumerPending(id);
  }

  vectorSet(facts: VectorSetFacts): void {
    // Older members have no such type, and refuse it as damaged.
    if (this.#featureLevel < VECTOR_SETS_LEVEL) throw new RdbValueError("its type is not known");
    const { vectorSets } = this.keyspace;
    this.#vectorSet = new RestoredVectorSet(vectorSets, this.key, facts, this.nowMs);
  }

  vectorElement(element: VectorElement): void {
    this.budget?.require(RECORD_NS, RECORD_BYTES);
    this.#add(this.#vectorSet!.add(element));
  }

  protected putMember(member: ByteRange): void {
    this.#add(this.keyspace.sets.add(member));
  }

  protected putScored({ buffer, start, end }: ByteRange, score: number): void {
    const { sortedSets } = this.keyspace;
    this.#add(Number.isNaN(sortedSets.find(this.#ref, buffer, start, end)));
    this.#ref = sortedSets.put(this.#ref, score);
  }

  protected putField(name: ByteRange, value: ByteRange, expireAtMs: number): void {
    const { hashes } = this.keyspace;
    this.#add(hashes.put(name, value));
    if (expireAtMs > 0) hashes.setDeadline(name, expireAtMs);
  }

  #add(isNew: boolean): void {
    checkNew(isNew);
    this.#parts += 1;
  }
}

export function checkNew(isNew: boolean): void {
  if (!isNew) throw new RdbValueError("a collection has something twice");
}

export function checkDeadline(expireAtMs: number): void {
  if (expireAtMs >= DEADLINE_END_MS) throw new RdbValueError("a field expires too late");
}

export function wholeOf(buffer: Buffer): ByteRange {
  return { buffer, start: 0, end: buffer.length };
}
