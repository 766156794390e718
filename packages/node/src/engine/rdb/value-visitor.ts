/** The visitor that receives the parts of a value. Buffers may be views of the input. */
import type { EntryFields } from "./packed-rows.ts";

/** 64 bits of milliseconds and 64 of sequence, big-endian, so that IDs sort bytewise. */
export type StreamId = Buffer;

export interface StreamFacts {
  readonly length: number;
  readonly lastId: StreamId;
  /** This and `entriesAdded` are null in old layouts. */
  readonly maxDeletedId: StreamId | null;
  readonly entriesAdded: bigint | null;
}

export interface StreamGroup {
  readonly name: Buffer;
  readonly lastId: StreamId;
  /** Null if unknown. -1, read as a signed number, means the same. */
  readonly entriesRead: bigint | null;
}

export interface StreamPending {
  readonly id: StreamId;
  readonly deliveredAtMs: number;
  readonly deliveries: bigint;
}

export interface StreamConsumer {
  readonly name: Buffer;
  readonly seenAtMs: number;
  /** -1 if the consumer never got an entry. Null in old layouts. */
  readonly activeAtMs: number | null;
}

export interface VectorSetFacts {
  readonly dimensions: number;
  /** 0: floats; 1: 8 bits per number; 2: 1 bit per number. */
  readonly quantization: number;
  /** 0 in old layouts. */
  readonly links: number;
  /** 0 if the vectors are not reduced. */
  readonly inputDimensions: number;
  /** The projection matrix as floats; null if the value has none. */
  readonly matrix: Buffer | null;
}

export interface VectorElement {
  readonly name: Buffer;
  /** Empty for none. */
  readonly attribute: Buffer;
  /** The stored, possibly quantized form. */
  readonly vector: Buffer;
  readonly norm: number;
  readonly range: number;
}

export interface ValueVisitor {
  string(value: Buffer): void;
  /** `list`, `set`, `sortedSet` and `hash` each precede their elements. */
  list(): void;
  /** The bytes are valid during the call. */
  element(buffer: Buffer, start: number, end: number): void;
  set(): void;
  /** `expireAtMs` is 0 for a member that does not expire. */
  member(member: Buffer, expireAtMs: number): void;
  sortedSet(): void;
  scored(member: Buffer, score: number): void;
  hash(): void;
  /** `expireAtMs` is 0 for a field that does not expire. */
  field(name: Buffer, value: Buffer, expireAtMs: number): void;
  /** Followed by the entries, the metadata, and the groups with their pending entries. */
  stream(): void;
  /** Both are reused for the next entry. */
  entry(id: StreamId, fields: EntryFields): void;
  streamFacts(facts: StreamFacts): void;
  group(group: StreamGroup): void;
  /** Belongs to the preceding group, whose consumers come next. */
  pending(pending: StreamPending): void;
  consumer(consumer: StreamConsumer): void;
  /** An ID from `pending` that the preceding consumer owns. */
  consumerPending(id: StreamId): void;
  /** An ID from `pending` that XNACK has released. These follow the consumers, in the order of their release. */
  released(id: StreamId): void;
  /** From Redis 8.6 on, these four follow the groups. The IDs belong to the preceding producer, and are oldest first. */
  idempotencyLimits?(durationSeconds: number, idsPerProducerMax: number): void;
  producer?(name: Buffer): void;
  idempotentId?(id: Buffer, entryId: StreamId): void;
  idempotencyCounters?(added: number, duplicates: number): void;
  /** Elements follow. */
  vectorSet(facts: VectorSetFacts): void;
  vectorElement(element: VectorElement): void;
  /** The text of a JSON document, not yet validated. */
  json(text: Buffer): void;
  /** The `ValueType` and stored bytes of a probabilistic structure, not yet validated. */
  sketch(type: number, bytes: Buffer): void;
}
