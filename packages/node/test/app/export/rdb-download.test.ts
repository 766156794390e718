import { tmpdir } from "node:os";
import { expect, it, vi } from "vitest";
import type { SnapshotMeta } from "@ferrite/raft";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { Keyspace } from "@ferrite/storage";
import { RdbSender, type RdbDownloadPorts } from "../../../src/app/export/rdb-download.ts";
import { BACKUP_IDLE_MS } from "../../../src/cluster/replica/snapshots/backups.ts";
import { encodeHeader } from "../../../src/engine/state-machine/snapshot-format.ts";

const STATE = Buffer.concat([
  encodeHeader({ sessions: [], timeMs: 0, users: { users: [] } as never, anchors: [] }),
  snapshotOf(new Keyspace({ hashSeed: 0 })),
]);

function prepared(ports: Partial<RdbDownloadPorts> = {}, waitingBytes = 0) {
  const end = vi.fn<() => void>();
  const sent: Uint8Array[] = [];
  const client = {
    address: "",
    push: (bytes: Uint8Array) => void sent.push(bytes),
    outputBufferBytes: () => waitingBytes,
    close: vi.fn<() => void>(),
  };
  const sender = new RdbSender({
    backups: {
      begin: (_name, _how, done) => done({ index: 1, sizeBytes: STATE.length } as SnapshotMeta),
      read: (_name, _range, done) => done(STATE),
      end,
    },
    logger: { warn: () => undefined },
    freeMemoryBytes: () => Infinity,
    temporary: tmpdir(),
    coldLocation: () => undefined,
    ...ports,
  });
  const handshake = {
    readsMark: true,
    wantsStream: false,
    isFerrite: false,
    valkeyVersion: null,
    redisVersion: "8.8.0",
    parts: ["keys", "functions"],
    host: null,
    port: 0,
  };
  const download = (isWanted = true, readsMark = true) =>
    sender.send({
      client,
      handshake: { ...handshake, readsMark },
      isWanted: () => isWanted,
      onStart: () => undefined,
      onOmitted: () => undefined,
    });
  return { download, end, text: () => Buffer.concat(sent).toString("latin1") };
}

it("RdbSender serves only one RDB download at a time", async () => {
  const { download, text } = prepared();
  const first = download();
  await expect(download()).rejects.toThrow("already sending");
  await first;
  expect(text()).toMatch(/^\$EOF:(\w{40})\r\nREDIS00.*\1$/s);
  await expect(download()).resolves.toBeUndefined();
});

it("RdbSender sends the file's length first to a client that does not support EOF markers", async () => {
  const { download, text } = prepared();
  await download(true, false);
  const [, length, file] = /^\$(\d+)\r\n(REDIS00.*)$/s.exec(text())!;
  expect(file).toHaveLength(Number(length));
});

it("RdbSender needs no free memory for the data, and releases the snapshot", async () => {
  const { download, end, text } = prepared({ freeMemoryBytes: () => 0 });
  await download();
  expect([text(), end.mock.calls.length]).toEqual([expect.stringContaining("REDIS00"), 1]);
});

it("RdbSender keeps reading its snapshot during a long download, so that the node keeps the files", async () => {
  const offsets: number[] = [];
  const read: RdbDownloadPorts["backups"]["read"] = (_name, { offsetBytes }, done) => {
    offsets.push(offsetBytes);
    done(STATE);
  };
  const begin: RdbDownloadPorts["backups"]["begin"] = (_name, _how, done) =>
    done({ index: 1, sizeBytes: STATE.length } as SnapshotMeta);
  const { download } = prepared({ backups: { begin, read, end: () => undefined } });
  await download();
  const usual = offsets.splice(0).length;
  let nowMs = 0;
  vi.spyOn(performance, "now").mockImplementation(() => (nowMs += BACKUP_IDLE_MS / 2));
  await download();
  expect(offsets).toHaveLength(usual + 1);
});

it.each([
  ["stopped reading", Infinity, true],
  ["lost its permission", 0, false],
])(
  "an RDB download fails without the final EOF marker if the client has %s",
  async (cause, waitingBytes, isWanted) => {
    const { download, text } = prepared({ stallMsMax: 10 }, waitingBytes);
    await expect(download(isWanted)).rejects.toThrow(cause);
    expect(text()).toMatch(/^\$EOF:\w{40}\r\n$/);
  },
);
