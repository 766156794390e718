/** Stores a stream under a key while its payload is being decoded. */
import { StreamId, type ByteRange, type Streams } from "@ferrite/storage";
import type { EntryFields } from "../../rdb/packed-rows.ts";
import { RdbValueError } from "../../rdb/value-input.ts";
import { readUpTo } from "../stream/stream-lag.ts";
import { IDEMPOTENT_ID_BYTES_MAX } from "../stream/trim-options.ts";
import { IDEMPOTENCY_SETTINGS } from "../stream/xcfgset.ts";
import type {
  StreamConsumer,
  StreamFacts,
  StreamGroup,
  StreamPending,
} from "../../rdb/value-visitor.ts";
import { wholeOf } from "../arguments/argument-range.ts";

const ID_BYTES = 16;
const CLAIMED = -1n;

/** The pending entries of a consumer group in a payload, kept until a consumer claims each of them. */
export class RestoredPending {
  /** The number of entries that no consumer has claimed yet. */
  unclaimed = 0;
  /** `deliveredAtMs` and `deliveries` describe the most recently claimed entry. */
  deliveredAtMs = 0;
  deliveries = 0n;
  #ids: Buffer = Buffer.allocUnsafe(16 * ID_BYTES);
  readonly #times: number[] = [];
  readonly #deliveries: bigint[] = [];
  /** Null while the IDs ascend, as in every payload that a server writes. Lookups then use binary search. */
  #indexById: Map<string, number> | null = null;
  #nextIndex = 0;

  /** Returns false for a duplicate ID. */
  add({ id, deliveredAtMs, deliveries }: StreamPending): boolean {
    const count = this.#times.length;
    if (this.#indexById === null && count > 0 && this.#compare(id, count - 1) <= 0) {
      this.#indexById = new Map(this.#times.map((_, index) => [this.#textAt(index), index]));
    }
    if (this.#indexById !== null) {
      const text = id.toString("latin1");
      if (this.#indexById.has(text)) return false;
      this.#indexById.set(text, count);
    }
    const at = count * ID_BYTES;
    if (at === this.#ids.length) this.#ids = Buffer.concat([this.#ids], 2 * at);
    this.#ids.set(id, at);
    this.#times.push(deliveredAtMs);
    this.#deliveries.push(deliveries);
    this.unclaimed += 1;
    return true;
  }

  /** Returns false if there is no such entry, or it is already claimed. */
  claim(id: Buffer): boolean {
    const index = this.#find(id);
    if (index < 0 || this.#deliveries[index] === CLAIMED) return false;
    this.deliveredAtMs = this.#times[index];
    this.deliveries = this.#deliveries[index];
    this.#deliveries[index] = CLAIMED;
    this.#nextIndex = index + 1;
    this.unclaimed -= 1;
    return true;
  }

  #find(id: Buffer): number {
    if (this.#indexById !== null) return this.#indexById.get(id.toString("latin1")) ?? -1;
    let low = 0;
    let high = this.#times.length;
    // A consumer usually has runs of adjacent entries.
    for (let index = Math.min(this.#nextIndex, high - 1); low < high; index = (low + high) >>> 1) {
      const order = this.#compare(id, index);
      if (order === 0) return index;
      if (order < 0) high = index;
      else low = index + 1;
    }
    return -1;
  }

  #compare(id: Buffer, index: number): number {
    const ids = this.#ids;
    for (let at = 0; at < ID_BYTES; at += 1) {
      const order = id[at] - ids[index * ID_BYTES + at];
      if (order !== 0) return order;
    }
    return 0;
  }

  #textAt(index: number): string {
    return this.#ids.toString("latin1", index * ID_BYTES, (index + 1) * ID_BYTES);
  }
}

/** Half of what the counters of idempotent writes can hold. */
const COUNTER_MAX = 2 ** 47;

export class RestoredStream {
  readonly #streams: Streams;
  readonly #id: StreamId = new StreamId();
  readonly #realTimeMs: number;
  readonly #producerNames = new Set<string>();
  #producer: Buffer = Buffer.alloc(0);
  /** The time of the producer's last ID. */
  #rememberedAtMs = 0;
  #group: ByteRange | null = null;
  #pending: RestoredPending = new RestoredPending();

  /** The two times differ in an import, which runs at a time when nothing has expired. */
  constructor(streams: Streams, key: ByteRange, nowMs: number, realTimeMs: number) {
    this.#streams = streams;
    this.#realTimeMs = realTimeMs;
    streams.make(key, nowMs);
  }

  entry(id: Buffer, fields: EntryFields): void {
    const { head, rows } = this.#streams;
    this.#id.copy(id, 0);
    if (this.#id.compare(head.lastId) <= 0 && (head.length > 0 || !this.#id.isFirst)) {
      throw new RdbValueError("the entries of a stream are out of order");
    }
    rows.appendBuffered(this.#id, fields, fields.count);
  }

  facts({ lastId, maxDeletedId, entriesAdded }: StreamFacts): void {
    this.#streams.rows.flush();
    const { head } = this.#streams;
    if (this.#id.copy(lastId, 0).compare(head.lastId) < 0) {
      throw new RdbValueError("a stream has an entry behind its last one");
    }
    head.lastId.copyOf(this.#id);
    if (maxDeletedId !== null) head.maxDeletedId.copy(maxDeletedId, 0);
    head.added = counterOf(entriesAdded ?? BigInt(head.length));
  }

  group({ name, lastId, entriesRead }: StreamGroup): void {
    this.#endGroup();
    const { group, head } = this.#streams;
    const range = wholeOf(Buffer.from(name));
    if (group.open(range)) throw new RdbValueError("a stream has a group twice");
    this.#group = range;
    this.#pending = new RestoredPending();
    group.record.clear();
    group.record.lastId.copy(lastId, 0);
    if (entriesRead !== null) group.record.entriesRead = counterOf(entriesRead);
    // Payloads of Redis 6.2 and older lack the counter, so derive it from the group's last ID.
    else group.record.entriesRead = readUpTo(head, group.record.lastId);
  }

  pending(pending: StreamPending): void {
    if (!this.#pending.add(pending)) throw new RdbValueError("a group waits twice for an entry");
  }

  consumer({ name, seenAtMs, activeAtMs }: StreamConsumer): void {
    const { group } = this.#streams;
    if (group.findConsumer(wholeOf(name))) throw new RdbValueError("a group has a consumer twice");
    if (activeAtMs !== null && activeAtMs >= 0) group.see(wholeOf(name), timeOf(activeAtMs));
    group.see(wholeOf(name), timeOf(seenAtMs), activeAtMs === null);
  }

  consumerPending(id: Buffer): void {
    const pending = this.#pending;
    if (!pending.claim(id)) throw new RdbValueError("a consumer has what its group has not");
    const { group } = this.#streams;
    const at = timeOf(pending.deliveredAtMs);
    group.deliver(this.#id.copy(id, 0), group.consumer.number, at, counterOf(pending.deliveries));
  }

  released(id: Buffer): void {
    const pending = this.#pending;
    if (!pending.claim(id))
      throw new RdbValueError("a released entry is not pending or has an owner");
    this.#streams.group.release(this.#id.copy(id, 0), counterOf(pending.deliveries));
  }

  idempotencyLimits(...limits: [durationSeconds: number, idsPerProducerMax: number]): void {
    if (limits.some((limit, at) => limit < 1 || limit > IDEMPOTENCY_SETTINGS[at].max))
      throw new RdbValueError("a limit of idempotent writes is out of range");
    const { idempotentIds } = this.#streams;
    const { durationSeconds, idsPerProducerMax } = idempotentIds.summary();
    if (limits[0] !== durationSeconds || limits[1] !== idsPerProducerMax)
      idempotentIds.reset(...limits);
  }

  producer(name: Buffer): void {
    const text = name.toString("latin1");
    if (this.#producerNames.has(text)) throw new RdbValueError("a stream has a producer twice");
    this.#producerNames.add(text);
    this.#producer = name;
    this.#rememberedAtMs = 0;
  }

  /** As in Redis, the age of an ID is that of its entry. */
  idempotentId(id: Buffer, entryId: Buffer): void {
    // XADD refuses longer IDs, so they can never be repeated here.
    if (Math.max(id.length, this.#producer.length) > IDEMPOTENT_ID_BYTES_MAX) return;
    const addedAtMs = Math.min(Number(entryId.readBigUInt64BE(0)), this.#realTimeMs);
    this.#rememberedAtMs = Math.max(this.#rememberedAtMs, addedAtMs);
    this.#streams.idempotentIds.remember(
      this.#producer,
      id,
      this.#rememberedAtMs,
      this.#id.copy(entryId, 0),
    );
  }

  idempotencyCounters(added: number, duplicates: number): void {
    this.#streams.idempotentIds.raiseCounters(
      Math.min(added, COUNTER_MAX),
      Math.min(duplicates, COUNTER_MAX),
    );
  }

  end(): void {
    this.#streams.rows.flush();
    this.#endGroup();
    this.#streams.close();
  }

  /** After an error, flushes the partial stream so that it can be removed completely. */
  abandon(): void {
    this.#pending = new RestoredPending();
    this.end();
  }

  #endGroup(): void {
    if (this.#pending.unclaimed > 0) throw new RdbValueError("a group waits for what nobody has");
    if (this.#group !== null) this.#streams.group.close(this.#group);
    this.#group = null;
  }
}

function counterOf(value: bigint): number | bigint {
  const signed = BigInt.asIntN(64, value);
  return Number.isSafeInteger(Number(signed)) ? Number(signed) : signed;
}

/** Stream times are stored in 48 bits. */
function timeOf(ms: number): number {
  if (ms < 0 || ms >= 2 ** 48) throw new RdbValueError("a time of a stream is beyond all limits");
  return ms;
}
