import {
  mkdirSync,
  mkdtempSync,
  readFileSync,
  readdirSync,
  rmSync,
  statSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { describe, expect, it } from "vitest";
import { NodeFileSystem } from "../../src/disk/files/node-file-system.ts";
import type { Shortage } from "../../src/disk/errors.ts";
import type { LogWriterEvents } from "../../src/disk/ports.ts";
import { SegmentedLog } from "../../src/disk/log/segmented-log.ts";
import { openLog } from "../../src/disk/writer/worker-log-writer.ts";
import type { AtRestKeys } from "../../src/disk/encryption/file-envelope.ts";
import { entries, hardState, keysBehind, modes, plain } from "./log-fixtures.ts";
import { closed, logWriterSuite, noEvents, segmentBytes, submitted } from "./log-writer-suite.ts";

function temporaryDirectory(): string {
  return mkdtempSync(`${tmpdir()}/ferrite-log-`);
}

function remove(directory: string): void {
  rmSync(directory, { recursive: true, force: true });
}

function optionsIn(home: string, encryption: AtRestKeys | null = null) {
  const directory = `${home}/log`;
  return { directory, clusterId: "c", groupId: 0, segmentBytes, ringBytes: 65_536, encryption };
}

/** Recovers a copy of the log while its writer runs, because opening the original could truncate its tail. */
function recoverCopy(home: string, encryption: AtRestKeys | null) {
  const copy = temporaryDirectory();
  try {
    const source = new NodeFileSystem();
    mkdirSync(`${copy}/log`);
    for (const name of source.list(`${home}/log`)) {
      const handle = source.open(`${home}/log/${name}`, "read");
      const bytes = new Uint8Array(handle.sizeBytes());
      handle.read(bytes, 0);
      handle.close();
      writeFileSync(`${copy}/log/${name}`, bytes);
    }
    const { log, recovered } = SegmentedLog.open(source, optionsIn(copy, encryption));
    log.close();
    return recovered;
  } finally {
    remove(copy);
  }
}

for (const { mode, encryption } of modes) {
  logWriterSuite(`the log writer on a worker thread, ${mode}`, () => {
    const home = temporaryDirectory();
    return {
      open: (events, after = { index: 0, term: 0 }) =>
        openLog({ ...optionsIn(home, encryption), after }, events),
      encryption,
      keys: keysBehind(encryption),
      bytes: () =>
        Buffer.concat(
          readdirSync(`${home}/log`).map((name) => readFileSync(`${home}/log/${name}`)),
        ),
      recoverNow: (keys) => recoverCopy(home, keys ?? encryption),
      segmentCount: () => readdirSync(`${home}/log`).length,
      remove: () => remove(home),
    };
  });
}

async function withLog(
  test: (home: string, events: LogWriterEvents & { reported: string[] }) => Promise<void>,
): Promise<void> {
  const home = temporaryDirectory();
  const reported: string[] = [];
  const events = {
    reported,
    onFailure: (error: Error) => void reported.push(error.message),
    onSpace: (lacks: Shortage | null) => void reported.push(lacks ?? "enough"),
  };
  try {
    await test(home, events);
  } finally {
    remove(home);
  }
}

describe("the log's worker thread", () => {
  it("accepts more data than its ring buffer holds, and single writes that are larger than the buffer", () =>
    withLog(async (home) => {
      const { writer } = await openLog(optionsIn(home), noEvents);
      const all = [];
      let index = 1;
      for (let i = 0; i < 60; i += 1) {
        const written = entries(index, 2, 1, i % 10 === 3 ? 90_000 : 9_000);
        all.push(...written);
        index += 2;
        writer.submit({ hardState: hardState(i + 1), entries: written }, () => undefined);
      }
      await closed(writer);
      const again = await openLog(optionsIn(home), noEvents);
      expect(plain(again.recovered.entries)).toEqual(plain(all));
      expect(again.recovered.hardState).toEqual(hardState(60));
      await closed(again.writer);
    }));

  it("keeps no part of a large write if it is terminated before all pieces have arrived, so that the log reopens at the previous write", () =>
    withLog(async (home, events) => {
      const { writer } = await openLog(optionsIn(home), events);
      const before = entries(1, 1);
      await submitted(writer, 1, 1);
      const large = { hardState: hardState(2), entries: entries(2, 20, 2, 50_000) };
      let isDurable = false;
      writer.submit(large, () => (isDurable = true));
      // Blocks this thread, so that the worker gets only the pieces that already fit into the ring.
      Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, 200);
      await writer.terminate();
      expect(isDurable).toBe(false);
      const again = await openLog(optionsIn(home), noEvents);
      expect(plain(again.recovered.entries)).toEqual(plain(before));
      expect(again.recovered.hardState).toBeNull();
      again.writer.submit(large, () => undefined);
      await closed(again.writer);
      expect(plain(recoverCopy(home, null).entries)).toEqual(plain([...before, ...large.entries]));
    }));

  it("acknowledges a large write that is sent in many pieces only once, and only when all of it is durable", () =>
    withLog(async (home, events) => {
      const { writer } = await openLog(optionsIn(home), events);
      const written = entries(1, 1, 1, 1_000_000);
      const terminations: Promise<void>[] = [];
      await new Promise<void>((resolve) => {
        writer.submit({ hardState: hardState(1), entries: written }, () => {
          terminations.push(writer.terminate());
          resolve();
        });
      });
      await Promise.all(terminations);
      expect(terminations).toHaveLength(1);
      const again = await openLog(optionsIn(home), noEvents);
      expect(plain(again.recovered.entries)).toEqual(plain(written));
      await closed(again.writer);
    }));

  it("reports an unexpected exit once, and loses no acknowledged write", () =>
    withLog(async (home, events) => {
      const failed = Promise.withResolvers<void>();
      const { writer } = await openLog(optionsIn(home), {
        ...events,
        onFailure: (error) => {
          events.onFailure(error);
          failed.resolve();
        },
      });
      let acknowledged = 0;
      for (let index = 1; index <= 2000; index += 1) {
        writer.submit({ hardState: null, entries: entries(index, 1) }, () => {
          acknowledged = index;
          if (index === 200) {
            void writer.terminate();
          }
        });
      }
      await failed.promise;
      expect(events.reported).toEqual(["The log's worker thread exited unexpectedly"]);
      const { log, recovered } = SegmentedLog.open(new NodeFileSystem(), optionsIn(home));
      log.close();
      expect(recovered.entries.length).toBeGreaterThanOrEqual(acknowledged);
      expect(plain(recovered.entries)).toEqual(plain(entries(1, recovered.entries.length)));
      await closed(writer);
      expect(events.reported).toHaveLength(1);
    }));

  it("is not started if the log belongs to another cluster: openLog rejects with the error from recovery", () =>
    withLog(async (home) => {
      const { writer } = await openLog(optionsIn(home), noEvents);
      await submitted(writer, 1, 3);
      await closed(writer);
      await expect(
        openLog({ ...optionsIn(home), clusterId: "other" }, noEvents),
      ).rejects.toMatchObject({ code: "foreignCluster" });
    }));

  it("creates files that only their owner can access", () =>
    withLog(async (home) => {
      const { writer } = await openLog(optionsIn(home), noEvents);
      await submitted(writer, 1, 1);
      await closed(writer);
      expect(statSync(`${home}/log`).mode & 0o777).toBe(0o700);
      for (const name of readdirSync(`${home}/log`)) {
        expect(statSync(`${home}/log/${name}`).mode & 0o777).toBe(0o600);
      }
    }));
});
