import type { Entry } from "@ferrite/raft";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { ScheduledFileSystem } from "../../src/disk/files/callback-file-system.ts";
import { cursorBlockBytes, FileLogCursor } from "../../src/disk/log/log-cursor.ts";
import type { LogOptions } from "../../src/disk/log/log-options.ts";
import type { LogCursor, TermLookup } from "../../src/disk/ports.ts";
import { sealExtentBytes } from "../../src/disk/formats/record-format.ts";
import { endOfContent } from "../../src/disk/log/record-scan.ts";
import { FaultFileSystem } from "./fault-file-system.ts";
import {
  entries,
  hardState,
  keysBehind,
  modes,
  openerOf,
  optionsWith,
  plain,
  segmentPath,
} from "./log-fixtures.ts";

const history = fc.array(
  fc.record({
    count: fc.integer({ min: 0, max: 6 }),
    replaced: fc.constantFrom(0, 0, 1, 9),
    commits: fc.boolean(),
  }),
  { minLength: 10, maxLength: 40 },
);

describe.each(modes)("a cursor in the $mode log", ({ encryption }) => {
  const open = openerOf(encryption);

  function setUp(options: Partial<LogOptions> = {}) {
    const disk = new FaultFileSystem();
    const { log } = open(disk, options);
    const steps: (() => void)[] = [];
    const fileSystem = new ScheduledFileSystem(disk, (run) => steps.push(run));
    const files = { ...optionsWith(), fileSystem, keys: () => keysBehind(encryption) };
    const model: Entry[] = [];
    const write = (written: readonly Entry[], commit = 0): void => {
      model.splice((written[0]?.index ?? Infinity) - 1, Infinity, ...written);
      log.append({ hardState: hardState(99, commit), entries: written });
      log.sync();
      log.prepare();
    };
    const ofModel: TermLookup = (index) => model[index - 1]?.term ?? null;
    const cursorAt = (index: number, termAt = ofModel) => new FileLogCursor(files, index, termAt);
    const next = (cursor: LogCursor, bytesMax = 1000): readonly Entry[] => {
      const results: (Error | readonly Entry[])[] = [];
      cursor.read(bytesMax, (error, found) => results.push(error ?? found));
      while (steps.length > 0) steps.shift()!();
      expect(results).toHaveLength(1);
      if (results[0] instanceof Error) throw results[0];
      return results[0];
    };
    const rest = (cursor: LogCursor): readonly Entry[] => {
      const found = next(cursor);
      return found.length === 0 ? [] : [...found, ...rest(cursor)];
    };
    return { disk, log, model, write, cursorAt, next, rest };
  }

  it("returns the entries from any index on, but none that were overwritten, and can read the older entries that recovery did not load into memory", async () => {
    let leftCount = 0;
    await fc.assert(
      fc.property(history, fc.nat(), (writes, from) => {
        const { disk, log, model, write, cursorAt, rest } = setUp();
        let [term, commit] = [1, 0];
        for (const { count, replaced, commits } of writes) {
          if (commits) commit = Math.max(commit, model.length - 3);
          if (replaced > 0) term += 1;
          write(entries(Math.max(commit, model.length - replaced) + 1, count, term, 200), commit);
        }
        const index = from % (commit + 1);
        expect(plain(rest(cursorAt(index + 1)))).toEqual(plain(model.slice(index)));
        log.close();
        const after = { index, term: model[index - 1]?.term ?? 0 };
        const { left, entries: held } = open(disk, { after, heldBytes: 400 }).recovered;
        const termAt: TermLookup = (at) => left?.ends.find((end) => end.index >= at)?.term ?? null;
        const older = rest(cursorAt(index + 1, termAt));
        expect(plain([...older, ...held])).toEqual(plain(model.slice(index)));
        expect(index + older.length).toBeLessThanOrEqual(commit);
        expect(held.length).toBeLessThanOrEqual(Math.max(2, model.length - commit));
        expect(left?.sizeBytes ?? 0).toBe(200 * older.length);
        leftCount += older.length;
      }),
      { numRuns: 60 },
    );
    expect(leftCount).toBeGreaterThan(100);
  });

  it("follows the writer across segments and a key change", () => {
    const { log, write, cursorAt, next } = setUp();
    const cursor = cursorAt(1);
    for (let index = 1; index < 60; index += 1) {
      if (index === 30) log.useKeys(keysBehind(encryption));
      write(entries(index, 1, 1, 300));
      expect(plain(next(cursor))).toEqual(plain(entries(index, 1, 1, 300)));
    }
    expect(log.segmentCount).toBeGreaterThan(3);
  });

  it("returns the entries that fit into the byte limit, or at least one, even if they cross or exceed a read block (cursorBlockBytes)", () => {
    const { write, cursorAt, next } = setUp({ segmentBytes: 4 * cursorBlockBytes });
    const sizes = [0.9, 0.6, 0.6, 1.1].map((share) => Math.floor(share * cursorBlockBytes));
    write(entries(1, 3, 1, 400));
    for (const [at, size] of sizes.entries()) {
      write([{ index: at + 4, term: 1, kind: 0, data: new Uint8Array(size).fill(at + 1) }]);
    }
    const cursor = cursorAt(1);
    const found = Array.from({ length: 6 }, () => next(cursor).map(({ data }) => data.length));
    expect(found).toEqual([[400, 400], [400], ...sizes.map((size) => [size])]);
  });

  it("returns nothing from segments that are removed before or while it reads", () => {
    const { log, write, cursorAt, next, rest } = setUp();
    for (let index = 1; index <= 60; index += 1) write(entries(index, 1, 1, 300));
    const begun = cursorAt(1);
    next(begun);
    log.compact(50);
    expect(rest(begun).length).toBeLessThan(20);
    expect(rest(cursorAt(1))).toEqual([]);
    expect(rest(cursorAt(51))).toHaveLength(10);
  });

  it("reports a record with valid checksums whose entries cannot be parsed", () => {
    const { log, cursorAt, next } = setUp();
    const bytes = new Uint8Array(40).fill(0xff);
    log.appendEncoded(null, { firstIndex: 1, count: 1, lastTerm: 1, bytes });
    log.sync();
    expect(() => next(cursorAt(1, () => 1))).toThrow(/cannot be told apart/);
  });

  it("skips a corrupt seal record (the marker at the end of a finished segment), as recovery does", () => {
    const { disk, log, model, write, cursorAt, rest } = setUp();
    for (let index = 1; index <= 20; index += 1) write(entries(index, 1, 1, 300));
    expect(log.segmentCount).toBeGreaterThan(1);
    log.close();
    const file = disk.open(segmentPath(1), "readWrite");
    const bytes = new Uint8Array(file.sizeBytes());
    file.read(bytes, 0);
    file.write(new Uint8Array(8).fill(0xab), endOfContent(bytes, 0) - sealExtentBytes + 8);
    expect(plain(open(disk).recovered.entries)).toEqual(plain(model));
    expect(plain(rest(cursorAt(1)))).toEqual(plain(model));
  });

  it("reports a corrupt record, and returns none of its entries", () => {
    const { disk, write, cursorAt, next } = setUp();
    write(entries(1, 1, 1, 300));
    write(entries(2, 1, 1, 1000));
    disk.open(segmentPath(1), "readWrite").write(new Uint8Array(8).fill(0xab), 1500);
    const cursor = cursorAt(1);
    expect(next(cursor, 10_000)).toHaveLength(1);
    expect(() => next(cursor)).toThrow(/does not match its checksum/);
  });
});
