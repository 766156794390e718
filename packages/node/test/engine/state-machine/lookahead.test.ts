import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { DEFAULT_LIMITS } from "../../../src/engine/resp/decoder.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import {
  BatchBuilder,
  BatchKind,
  BatchReader,
  NO_ORIGIN,
} from "../../../src/engine/state-machine/batch.ts";
import { inDatabase } from "../../../src/engine/state-machine/command-record.ts";
import { Lookahead } from "../../../src/engine/state-machine/lookahead.ts";
import {
  TRANSACTION_HEADER_BYTES,
  writeTransactionHeader,
} from "../../../src/engine/state-machine/transaction-record.ts";

/** A prefetcher that records its calls. */
class RecordingPrefetcher {
  isOfUse = true;
  readonly isFull = false;
  readonly ranges: [start: number, end: number][] = [];
  readonly fetched: string[] = [];
  #added: string[] = [];

  readonly current = { set: vi.fn<(...known: unknown[]) => void>(), forget: vi.fn<() => void>() };

  /** Returns the key's length as a stand-in for its hash. */
  add(key: Uint8Array, start: number, end: number): number {
    this.ranges.push([start, end]);
    this.#added.push(Buffer.from(key.subarray(start, end)).toString());
    return end - start;
  }

  fetch(): number {
    this.fetched.push(...this.#added);
    this.#added = [];
    return 0;
  }
}

const request = (line: string): Buffer => encodeRequest(line.split(" "));

const prefetchRecords = (prefetcher: RecordingPrefetcher, reader: BatchReader): number =>
  new Lookahead().readRecords(prefetcher, reader);
const prefetchRequests = (
  prefetcher: RecordingPrefetcher,
  bytes: Buffer,
  from: number,
  to: number,
): number => new Lookahead().readRequests(prefetcher, bytes, from, to, DEFAULT_LIMITS);

function readerOf(records: readonly Buffer[]): BatchReader {
  const builder = new BatchBuilder(BatchKind.Commands);
  for (const record of records) builder.add(record, 0, record.length, 0);
  const reader = new BatchReader();
  reader.open(builder.seal(NO_ORIGIN));
  return reader;
}

describe("prefetching the keys of upcoming commands", () => {
  it("covers the current record of a batch and the records after it, without advancing the batch reader", () => {
    const prefetcher = new RecordingPrefetcher();
    const reader = readerOf([
      request("SET runs 1"),
      inDatabase(3, request("HSET a f v")),
      request("FLUSHALL"),
      request("mset b 1 c 2"),
      request("EVALSHA sha 1 d argument"),
      request(`SET e ${"x".repeat(5000)}`),
    ]);
    reader.next();
    const { recordEnd } = reader;
    expect(prefetchRecords(prefetcher, reader)).toBe(6);
    expect(prefetcher.fetched).toEqual(["runs", "a", "b", "c", "d", "e"]);
    reader.next();
    expect(reader.recordStart).toBe(recordEnd + 8);
  });

  it("covers the commands in a transaction", () => {
    const commands = Buffer.concat(["SET a 1", "PING", "INCR b"].map(request));
    const record = Buffer.concat([Buffer.alloc(TRANSACTION_HEADER_BYTES), commands]);
    writeTransactionHeader(record, {
      database: 0,
      commands: 3,
      commandBytes: commands.length,
      aclRevision: 0,
      changes: 0,
      watchedKeys: 0,
    });
    const prefetcher = new RecordingPrefetcher();
    const reader = readerOf([request("SET runs 1"), record, request("SET c 1")]);
    reader.next();
    expect(prefetchRecords(prefetcher, reader)).toBe(3);
    expect(prefetcher.fetched).toEqual(["runs", "a", "b", "c"]);
  });

  it("stays within the bounds of a truncated or corrupt transaction", async () => {
    const commands = ["SET a 1", "MSET b 1 c 2"].map(request);
    const whole = Buffer.concat([Buffer.alloc(TRANSACTION_HEADER_BYTES, 1), ...commands]);
    const position = fc.integer({ min: 1, max: whole.length - 1 });
    await fc.assert(
      fc.property(fc.array(fc.tuple(position, fc.nat(255))), position, (changes, last) => {
        const bytes = Buffer.from(whole);
        for (const [at, byte] of changes) bytes[at] = byte;
        const prefetcher = new RecordingPrefetcher();
        const reader = readerOf([request("PING"), bytes.subarray(0, last + 1), request("PING")]);
        reader.next();
        expect(prefetchRecords(prefetcher, reader)).toBe(3);
        reader.next();
        const { recordStart, recordEnd } = reader;
        expect(
          prefetcher.ranges.filter(
            ([from, to]) => from < recordStart || to < from || to > recordEnd,
          ),
        ).toEqual([]);
      }),
      { numRuns: scaled(1000) },
    );
  });

  it("takes sixteen requests at a time, and returns where they end", () => {
    const prefetcher = new RecordingPrefetcher();
    const requests = Array.from({ length: 17 }, (_, at) => request(`GET k${at}`));
    const bytes = Buffer.concat(requests);
    const end = prefetchRequests(prefetcher, bytes, 0, bytes.length);
    expect(end).toBe(bytes.length - requests[16].length);
    expect(prefetcher.fetched).toHaveLength(16);
  });

  it("returns each parsed request only once, passes on the hash of its key, and discards the remaining requests on clear()", () => {
    const prefetcher = new RecordingPrefetcher();
    const [first, second] = [request("GET key"), request("PING")];
    const bytes = Buffer.concat([first, second, first]);
    const lookahead = new Lookahead();
    lookahead.readRequests(prefetcher, bytes, 0, bytes.length, DEFAULT_LIMITS);
    expect(lookahead.take(1)).toBeNull();
    expect(lookahead.take(0)?.argv.latin1(1)).toBe("key");
    expect(lookahead.take(0)).toBeNull();
    expect(lookahead.take(first.length)?.end).toBe(first.length + second.length);
    const keyStart = bytes.indexOf("key");
    expect(prefetcher.current.set).toHaveBeenNthCalledWith(1, bytes, keyStart, keyStart + 3, 3);
    expect(prefetcher.current.set.mock.calls[1][1]).toBe(-1);
    lookahead.clear();
    expect(prefetcher.current.forget).toHaveBeenCalledOnce();
    expect(lookahead.take(first.length + second.length)).toBeNull();
  });

  it("skips the rest of the input after a long or inline request", () => {
    const long = request(`GET ${"k".repeat(2048)}`);
    for (const first of [long, Buffer.from("GET k\r\n")]) {
      const prefetcher = new RecordingPrefetcher();
      const bytes = Buffer.concat([first, request("GET behind")]);
      expect(prefetchRequests(prefetcher, bytes, 0, bytes.length)).toBe(bytes.length);
      expect(prefetcher.fetched).toEqual([]);
    }
  });

  it("prefetches no key when the prefetcher reports that prefetching would not help", () => {
    const prefetcher = new RecordingPrefetcher();
    prefetcher.isOfUse = false;
    const bytes = request("GET k");
    expect(prefetchRequests(prefetcher, bytes, 0, bytes.length)).toBe(bytes.length);
    expect(prefetchRecords(prefetcher, readerOf([bytes, bytes]))).toBe(2);
    expect(prefetcher.ranges).toEqual([]);
  });

  it("makes progress and stays within bounds on corrupt or truncated requests", async () => {
    const whole = Buffer.concat(["GET a", "MSET b 1 c 2", "EVALSHA s 1 d"].map(request));
    const position = fc.nat(whole.length - 1);
    await fc.assert(
      fc.property(fc.array(fc.tuple(position, fc.nat(255))), position, (changes, last) => {
        const bytes = Buffer.from(whole);
        for (const [at, byte] of changes) bytes[at] = byte;
        const prefetcher = new RecordingPrefetcher();
        const end = prefetchRequests(prefetcher, bytes, 0, last + 1);
        expect(end).toBeGreaterThan(0);
        expect(end).toBeLessThanOrEqual(last + 1);
        expect(
          prefetcher.ranges.filter(([from, to]) => from < 0 || to < from || to > last),
        ).toEqual([]);
      }),
      { numRuns: scaled(1000) },
    );
  });
});
