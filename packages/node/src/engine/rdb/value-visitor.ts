/** Who wants to know what is in a value. Buffers are parts of what is being read, or made for the call. */
import type { EntryFields } from "./entry-fields.ts";

/** 64 bits of ms, 64 bits of sequence, highest byte first: so ids are in the order of their bytes. */
export type StreamId = Buffer;

export interface StreamFacts {
  readonly length: number;
  readonly lastId: StreamId;
  /** Null where an old version did not keep them. */
  readonly maxDeletedId: StreamId | null;
  readonly entriesAdded: bigint | null;
}

export interface StreamGroup {
  readonly name: Buffer;
  readonly lastId: StreamId;
  /** Null when it is not known; as a signed number, -1 says the same. */
  readonly entriesRead: bigint | null;
}

export interface StreamPending {
  readonly id: StreamId;
  readonly deliveredAtMs: number;
  readonly deliveries: number;
}

export interface StreamConsumer {
  readonly name: Buffer;
  readonly seenAtMs: number;
}

export interface VectorSetFacts {
  readonly dimensions: number;
  /** 0: floats, 1: eight bits for each number, 2: one. */
  readonly quantization: number;
  /** 0 where an old version did not keep them. */
  readonly links: number;
  /** 0: vectors are kept as they were sent. */
  readonly inputDimensions: number;
  /** By which they are reduced, as floats; null where nothing is said of it. */
  readonly matrix: Buffer | null;
}

export interface VectorElement {
  readonly name: Buffer;
  /** Empty: it has none. */
  readonly attribute: Buffer;
  /** As it is kept. */
  readonly vector: Buffer;
  readonly norm: number;
  readonly range: number;
}

export interface ValueVisitor {
  string(value: Buffer): void;
  /** Elements, members and fields follow. */
  list(): void;
  /** The bytes are valid during the call. */
  element(buffer: Buffer, start: number, end: number): void;
  set(): void;
  member(member: Buffer): void;
  sortedSet(): void;
  scored(member: Buffer, score: number): void;
  hash(): void;
  /** `expireAtMs` is 0 for a field that does not expire. */
  field(name: Buffer, value: Buffer, expireAtMs: number): void;
  /** Entries follow, then what is known of all, then groups with what is pending in them. */
  stream(): void;
  /** Both are reused for the next entry. */
  entry(id: StreamId, fields: EntryFields): void;
  streamFacts(facts: StreamFacts): void;
  group(group: StreamGroup): void;
  /** Of the group before; its consumers follow. */
  pending(pending: StreamPending): void;
  consumer(consumer: StreamConsumer): void;
  /** Of the consumer before; one that was named by `pending`. */
  consumerPending(id: StreamId): void;
  /** Elements follow. */
  vectorSet(facts: VectorSetFacts): void;
  vectorElement(element: VectorElement): void;
  /** The text of a JSON document, not yet validated. */
  json(text: Buffer): void;
}
