import * as fc from "fast-check";
import { describe, expect, it, vi } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { DEFAULT_LIMITS } from "../../../src/engine/resp/limits.ts";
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

/** Notes what it is given. */
class Noted {
  isOfUse = true;
  readonly isFull = false;
  readonly ranges: [start: number, end: number][] = [];
  readonly fetched: string[] = [];
  #added: string[] = [];

  readonly current = { set: vi.fn<(...known: unknown[]) => void>(), forget: vi.fn<() => void>() };

  /** The hash is the key's length. */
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

const prefetchRecords = (noted: Noted, reader: BatchReader): number =>
  new Lookahead().readRecords(noted, reader);
const prefetchRequests = (noted: Noted, bytes: Buffer, from: number, to: number): number =>
  new Lookahead().readRequests(noted, bytes, from, to, DEFAULT_LIMITS);

function readerOf(records: readonly Buffer[]): BatchReader {
  const builder = new BatchBuilder(BatchKind.Commands);
  for (const record of records) builder.add(record, 0, record.length, 0);
  const reader = new BatchReader();
  reader.open(builder.seal(NO_ORIGIN));
  return reader;
}

describe("guessing the keys of what runs next", () => {
  it("takes those of the current record and the next ones, and leaves the reader where it is", () => {
    const noted = new Noted();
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
    expect(prefetchRecords(noted, reader)).toBe(6);
    expect(noted.fetched).toEqual(["runs", "a", "b", "c", "d", "e"]);
    reader.next();
    expect(reader.recordStart).toBe(recordEnd + 8);
  });

  it("takes those of the commands in a transaction", () => {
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
    const noted = new Noted();
    const reader = readerOf([request("SET runs 1"), record, request("SET c 1")]);
    reader.next();
    expect(prefetchRecords(noted, reader)).toBe(3);
    expect(noted.fetched).toEqual(["runs", "a", "b", "c"]);
  });

  it("stays within a transaction that is cut or damaged", async () => {
    const commands = ["SET a 1", "MSET b 1 c 2"].map(request);
    const whole = Buffer.concat([Buffer.alloc(TRANSACTION_HEADER_BYTES, 1), ...commands]);
    const place = fc.integer({ min: 1, max: whole.length - 1 });
    await fc.assert(
      fc.property(fc.array(fc.tuple(place, fc.nat(255))), place, (changes, last) => {
        const bytes = Buffer.from(whole);
        for (const [at, byte] of changes) bytes[at] = byte;
        const noted = new Noted();
        const reader = readerOf([request("PING"), bytes.subarray(0, last + 1), request("PING")]);
        reader.next();
        expect(prefetchRecords(noted, reader)).toBe(3);
        reader.next();
        const { recordStart, recordEnd } = reader;
        expect(
          noted.ranges.filter(([from, to]) => from < recordStart || to < from || to > recordEnd),
        ).toEqual([]);
      }),
      { numRuns: scaled(1000) },
    );
  });

  it("takes sixteen requests at a time, and says where they end", () => {
    const noted = new Noted();
    const requests = Array.from({ length: 17 }, (_, at) => request(`GET k${at}`));
    const bytes = Buffer.concat(requests);
    const end = prefetchRequests(noted, bytes, 0, bytes.length);
    expect(end).toBe(bytes.length - requests[16].length);
    expect(noted.fetched).toHaveLength(16);
  });

  it("hands out each parsed request once, with the hash of its key, until it is cleared", () => {
    const noted = new Noted();
    const [first, second] = [request("GET key"), request("PING")];
    const bytes = Buffer.concat([first, second, first]);
    const lookahead = new Lookahead();
    lookahead.readRequests(noted, bytes, 0, bytes.length, DEFAULT_LIMITS);
    expect(lookahead.take(1)).toBeNull();
    expect(lookahead.take(0)?.argv.latin1(1)).toBe("key");
    expect(lookahead.take(0)).toBeNull();
    expect(lookahead.take(first.length)?.end).toBe(first.length + second.length);
    const keyStart = bytes.indexOf("key");
    expect(noted.current.set).toHaveBeenNthCalledWith(1, bytes, keyStart, keyStart + 3, 3);
    expect(noted.current.set.mock.calls[1][1]).toBe(-1);
    lookahead.clear();
    expect(noted.current.forget).toHaveBeenCalledOnce();
    expect(lookahead.take(first.length + second.length)).toBeNull();
  });

  it("is not asked again behind a request that is long or typed", () => {
    const long = request(`GET ${"k".repeat(2048)}`);
    for (const first of [long, Buffer.from("GET k\r\n")]) {
      const noted = new Noted();
      const bytes = Buffer.concat([first, request("GET behind")]);
      expect(prefetchRequests(noted, bytes, 0, bytes.length)).toBe(bytes.length);
      expect(noted.fetched).toEqual([]);
    }
  });

  it("reads nothing where it is of no use", () => {
    const noted = new Noted();
    noted.isOfUse = false;
    const bytes = request("GET k");
    expect(prefetchRequests(noted, bytes, 0, bytes.length)).toBe(bytes.length);
    expect(prefetchRecords(noted, readerOf([bytes, bytes]))).toBe(2);
    expect(noted.ranges).toEqual([]);
  });

  it("gets on and stays within what it is given, whatever bytes those are", async () => {
    const whole = Buffer.concat(["GET a", "MSET b 1 c 2", "EVALSHA s 1 d"].map(request));
    const place = fc.nat(whole.length - 1);
    await fc.assert(
      fc.property(fc.array(fc.tuple(place, fc.nat(255))), place, (changes, last) => {
        const bytes = Buffer.from(whole);
        for (const [at, byte] of changes) bytes[at] = byte;
        const noted = new Noted();
        const end = prefetchRequests(noted, bytes, 0, last + 1);
        expect(end).toBeGreaterThan(0);
        expect(end).toBeLessThanOrEqual(last + 1);
        expect(noted.ranges.filter(([from, to]) => from < 0 || to < from || to > last)).toEqual([]);
      }),
      { numRuns: scaled(1000) },
    );
  });
});
