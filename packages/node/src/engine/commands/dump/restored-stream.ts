/** Puts a stream under a key, as it is read from a payload. */
import { StreamId, type ByteRange, type Streams } from "@ferrite/storage";
import { RdbValueError } from "../../rdb/errors.ts";
import { readUpTo } from "../stream/stream-lag.ts";
import type {
  StreamConsumer,
  StreamFacts,
  StreamGroup,
  StreamPending,
} from "../../rdb/value-visitor.ts";

export class RestoredStream {
  readonly #streams: Streams;
  readonly #countsRead: boolean;
  readonly #mayStem: boolean;
  readonly #id: StreamId = new StreamId();
  #group: ByteRange | null = null;
  /** Of the group: what no consumer was named for yet, by id. */
  readonly #pending: Map<string, StreamPending> = new Map();

  /** `countsRead`: how far groups have read is found out where the payload does not say it. */
  constructor(
    streams: Streams,
    key: ByteRange,
    options: { readonly nowMs: number; readonly countsRead: boolean; readonly mayStem: boolean },
  ) {
    this.#streams = streams;
    this.#countsRead = options.countsRead;
    this.#mayStem = options.mayStem;
    streams.make(key, options.nowMs);
  }

  entry(id: Buffer, fields: readonly Buffer[]): void {
    const { head, rows } = this.#streams;
    this.#id.copy(id, 0);
    if (this.#id.compare(head.lastId) <= 0 && (head.length > 0 || !this.#id.isFirst)) {
      throw new RdbValueError("the entries of a stream are out of order");
    }
    const starts: number[] = [];
    const ends: number[] = [];
    let at = 0;
    for (const field of fields) {
      starts.push(at);
      at += field.length;
      ends.push(at);
    }
    const source = { buffer: Buffer.concat(fields), starts, ends };
    rows.append(this.#id, source, 0, fields.length, this.#mayStem);
  }

  facts({ lastId, maxDeletedId, entriesAdded }: StreamFacts): void {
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
    group.record.clear();
    group.record.lastId.copy(lastId, 0);
    if (entriesRead !== null) group.record.entriesRead = counterOf(entriesRead);
    // Redis 6.2 and older did not count: it is told by where the group is.
    else if (this.#countsRead) group.record.entriesRead = readUpTo(head, group.record.lastId);
  }

  pending(pending: StreamPending): void {
    const id = pending.id.toString("latin1");
    if (this.#pending.has(id)) throw new RdbValueError("a group waits twice for an entry");
    this.#pending.set(id, pending);
  }

  consumer({ name, seenAtMs }: StreamConsumer): void {
    const { group } = this.#streams;
    if (group.findConsumer(wholeOf(name))) throw new RdbValueError("a group has a consumer twice");
    group.see(wholeOf(name), timeOf(seenAtMs));
  }

  consumerPending(id: Buffer): void {
    const text = id.toString("latin1");
    const pending = this.#pending.get(text);
    if (pending === undefined) throw new RdbValueError("a consumer has what its group has not");
    this.#pending.delete(text);
    const { group } = this.#streams;
    const at = timeOf(pending.deliveredAtMs);
    group.deliver(this.#id.copy(id, 0), group.consumer.number, at, pending.deliveries);
  }

  end(): void {
    this.#endGroup();
    this.#streams.close();
  }

  /** After an error: writes down what there is, so that it can be removed as a whole. */
  abandon(): void {
    this.#pending.clear();
    this.end();
  }

  #endGroup(): void {
    if (this.#pending.size > 0) throw new RdbValueError("a group waits for what nobody has");
    if (this.#group !== null) this.#streams.group.close(this.#group);
    this.#group = null;
  }
}

function wholeOf(buffer: Buffer): ByteRange {
  return { buffer, start: 0, end: buffer.length };
}

function counterOf(value: bigint): number | bigint {
  const signed = BigInt.asIntN(64, value);
  return Number.isSafeInteger(Number(signed)) ? Number(signed) : signed;
}

/** 48 bits are kept. */
function timeOf(ms: number): number {
  if (ms < 0 || ms >= 2 ** 48) throw new RdbValueError("a time of a stream is beyond all limits");
  return ms;
}
