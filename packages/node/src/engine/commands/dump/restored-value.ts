/** Stores the value of a RESTORE payload under a key while the payload is being decoded. */
import {
  ValueType,
  type ByteRange,
  type EntryRef,
  type KeyspaceApi,
  type SketchType,
} from "@ferrite/storage";
import type { EntryFields } from "../../rdb/packed-rows.ts";
import { RdbValueError } from "../../rdb/value-input.ts";
import type {
  StreamConsumer,
  StreamFacts,
  StreamGroup,
  StreamPending,
  ValueVisitor,
  VectorElement,
  VectorSetFacts,
} from "../../rdb/value-visitor.ts";
import { hasRedis88Payloads, importsIdempotentIds } from "../../replay/level-rules.ts";
import type { WriteContext } from "../command.ts";
import { isBloomFilter } from "../bloom/bloom-filter.ts";
import { isCountMinSketch } from "../count-min/count-min-sketch.ts";
import { isCuckooFilter } from "../cuckoo/cuckoo-filter.ts";
import { SKETCH_BYTES_MAX, SketchValue } from "../sketch/sketch-value.ts";
import { isDigest } from "../t-digest/digest.ts";
import { isTopK } from "../top-k/top-k.ts";
import { restoreJson } from "../json/value-type.ts";
import { IDEMPOTENT_ID_BYTES, IDEMPOTENT_ID_NS } from "../stream/costs.ts";
import { IDEMPOTENT_ID_BYTES_MAX } from "../stream/trim-options.ts";
import { RestoredStream } from "./restored-stream.ts";
import { RestoredVectorSet } from "../vector-set/restored-vector-set.ts";
import type { BudgetView } from "../views/budget-view.ts";
import { READ_NS, SEEK_NS, WALK_NS } from "../costs.ts";
import { wholeOf } from "../arguments/argument-range.ts";

/** The exclusive upper limit for the expiry of a field or member. */
const DEADLINE_END_MS = 2 ** 48;

/** The charge for each consumer group, consumer, pending entry and vector. */
const RECORD_NS = 5000;
const RECORD_BYTES = 256;

/** List elements and stream entries are charged in steps of this size, because a charge costs as much as a small element. */
const CHARGE_STEP_BYTES = 4096;

const SKETCH_CHECKS: ReadonlyMap<number, (view: DataView) => boolean> = new Map([
  [ValueType.Bloom, isBloomFilter],
  [ValueType.Cuckoo, isCuckooFilter],
  [ValueType.CountMin, isCountMinSketch],
  [ValueType.TopK, isTopK],
  [ValueType.TDigest, isDigest],
]);

export class RestoredValue implements ValueVisitor {
  protected readonly keyspace: KeyspaceApi;
  protected readonly key: ByteRange;
  protected readonly nowMs: number;
  protected readonly budget: BudgetView | undefined;
  readonly #featureLevel: number;
  /** The time from which the age of idempotent IDs counts. */
  readonly #realTimeMs: number;
  #ref: EntryRef = 0;
  #stream: RestoredStream | null = null;
  #vectorSet: RestoredVectorSet | null = null;
  #finish: () => void = () => undefined;
  /** The number of elements, members or fields stored so far. */
  #parts = 0;
  #producerBytes = 0;
  #unchargedNs = 0;
  #unchargedBytes = 0;

  /** `key` must not exist. */
  constructor(
    {
      keyspace,
      nowMs,
      featureLevel,
      budget,
      importedAtMs,
    }: Pick<WriteContext, "keyspace" | "nowMs" | "featureLevel" | "budget" | "importedAtMs">,
    key: ByteRange,
  ) {
    this.keyspace = keyspace;
    this.key = key;
    this.budget = budget;
    this.nowMs = nowMs;
    this.#featureLevel = featureLevel;
    this.#realTimeMs = importsIdempotentIds(featureLevel) ? (importedAtMs ?? nowMs) : nowMs;
  }

  /** Completes the value. Returns false if it is empty, because Redis has no empty collections. */
  end(): boolean {
    this.#charge(0, 0, 1);
    this.#finish();
    return this.#parts > 0;
  }

  /** After an error, attaches the partial value to the key, so that removing the key frees it. */
  abandon(): void {
    if (this.#stream === null) this.#finish();
    else this.#stream.abandon();
  }

  #charge(workNs: number, bytes: number, stepBytes: number = CHARGE_STEP_BYTES): void {
    this.#unchargedNs += workNs;
    this.#unchargedBytes += bytes;
    if (this.#unchargedBytes < stepBytes) return;
    this.budget?.require(this.#unchargedNs, this.#unchargedBytes);
    this.#unchargedNs = 0;
    this.#unchargedBytes = 0;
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
    this.#charge(2 * WALK_NS, end - start + 2);
    this.keyspace.lists.writer.bulkRange(buffer, start, end);
    this.#parts += 1;
  }

  set(): void {
    this.keyspace.sets.edit(this.key, 0, this.nowMs);
  }

  member(member: Buffer, expireAtMs: number): void {
    checkDeadline(expireAtMs);
    this.putMember(wholeOf(member), expireAtMs);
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
    this.#stream = new RestoredStream(
      this.keyspace.streams,
      this.key,
      this.nowMs,
      this.#realTimeMs,
    );
    this.#finish = () => this.#stream?.end();
    // A stream may be empty.
    this.#parts = 1;
  }

  entry(id: Buffer, fields: EntryFields): void {
    const bytes = fields.bytes + 2 * fields.count;
    this.#charge(SEEK_NS + fields.count * 2 * WALK_NS + bytes * READ_NS, bytes);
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
    // Release 0.3.0 rejected such a payload.
    if (!hasRedis88Payloads(this.#featureLevel) && pending.deliveries > Number.MAX_SAFE_INTEGER)
      throw new RdbValueError("a delivery count is too large");
    this.#stream?.pending(pending);
  }

  consumer(consumer: StreamConsumer): void {
    this.budget?.require(RECORD_NS, RECORD_BYTES);
    // Release 0.3.0 ignored the active time.
    this.#stream?.consumer(
      hasRedis88Payloads(this.#featureLevel) ? consumer : { ...consumer, activeAtMs: null },
    );
  }

  consumerPending(id: Buffer): void {
    this.#stream?.consumerPending(id);
  }

  released(id: Buffer): void {
    this.#stream?.released(id);
  }

  idempotencyLimits(durationSeconds: number, idsPerProducerMax: number): void {
    this.#stream?.idempotencyLimits(durationSeconds, idsPerProducerMax);
  }

  producer(name: Buffer): void {
    this.budget?.require(RECORD_NS, RECORD_BYTES + name.length);
    this.#producerBytes = Math.min(name.length, IDEMPOTENT_ID_BYTES_MAX);
    this.#stream?.producer(name);
  }

  idempotentId(id: Buffer, entryId: Buffer): void {
    this.budget?.require(
      IDEMPOTENT_ID_NS,
      IDEMPOTENT_ID_BYTES + 3 * this.#producerBytes + 2 * id.length,
    );
    this.#stream?.idempotentId(id, entryId);
  }

  idempotencyCounters(added: number, duplicates: number): void {
    this.#stream?.idempotencyCounters(added, duplicates);
  }

  vectorSet(facts: VectorSetFacts): void {
    const { vectorSets } = this.keyspace;
    this.#vectorSet = new RestoredVectorSet(vectorSets, this.key, facts, this.nowMs);
  }

  vectorElement(element: VectorElement): void {
    this.budget?.require(RECORD_NS, RECORD_BYTES);
    this.#add(this.#vectorSet!.add(element));
  }

  json(text: Buffer): void {
    const { keyspace, nowMs, budget } = this;
    restoreJson({ keyspace, nowMs, budget, featureLevel: this.#featureLevel }, this.key, text);
    this.#parts = 1;
  }

  sketch(type: number, bytes: Buffer): void {
    const { keyspace } = this;
    const { length } = bytes;
    this.budget?.require(length * READ_NS, 2 * length);
    const view = new DataView(bytes.buffer, bytes.byteOffset, length);
    if (length > SKETCH_BYTES_MAX || SKETCH_CHECKS.get(type)?.(view) !== true)
      throw new RdbValueError("a probabilistic structure is corrupt");
    const ref = keyspace.sketches.make(this.key, type as SketchType, length, this.nowMs);
    new SketchValue(keyspace, ref).bytes.set(bytes);
    this.#parts = 1;
  }

  protected putMember(member: ByteRange, expireAtMs: number): void {
    this.#add(this.keyspace.sets.add(member));
    this.keyspace.sets.setDeadline(member, expireAtMs);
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
  if (expireAtMs >= DEADLINE_END_MS) throw new RdbValueError("an element expires too late");
}
