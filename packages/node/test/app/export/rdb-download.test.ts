import { expect, it, vi } from "vitest";
import type { SnapshotMeta } from "@ferrite/raft";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { Keyspace } from "@ferrite/storage";
import { rdbSender, type RdbDownloadPorts } from "../../../src/app/export/rdb-download.ts";

/** A header that is an empty map, and no keys. */
const STATE = Buffer.concat([
  Buffer.of(1, 0, 0, 0, 0x80),
  snapshotOf(new Keyspace({ hashSeed: 0 })),
]);

function prepared(ports: Partial<RdbDownloadPorts> = {}, waitingBytes = 0) {
  const end = vi.fn<() => void>();
  const sent: Uint8Array[] = [];
  const client = {
    push: (bytes: Uint8Array) => void sent.push(bytes),
    outputBufferBytes: () => waitingBytes,
    close: vi.fn<() => void>(),
  };
  const send = rdbSender({
    backups: {
      begin: (_name, _how, done) => done({ index: 1, sizeBytes: STATE.length } as SnapshotMeta),
      read: (_name, _range, done) => done(STATE),
      end,
    },
    logger: { warn: () => undefined },
    freeMemoryBytes: () => Infinity,
    mayBlock: () => undefined,
    ...ports,
  });
  const download = (isWanted = true) =>
    new Promise((resolve) => send({ client, mark: "mark", isWanted: () => isWanted }, resolve));
  return { download, client, end, text: () => Buffer.concat(sent).toString("latin1") };
}

it("serves one download at a time", async () => {
  const { download, text } = prepared();
  expect(await Promise.all([download(), download()])).toEqual([
    null,
    expect.stringContaining("already sending"),
  ]);
  expect(text()).toMatch(/^\$EOF:mark\r\nREDIS0009.*mark$/s);
  expect(await download()).toBeNull();
});

it("refuses without enough memory, and releases the snapshot", async () => {
  const { download, end, text } = prepared({ freeMemoryBytes: () => STATE.length });
  expect(await download()).toMatch(/^OOM .*ferrite export/);
  expect([text(), end.mock.calls.length]).toEqual(["", 1]);
});

it.each([
  ["stops reading", Infinity, true],
  ["loses its permission", 0, false],
])("disconnects a client that %s, without the final mark", async (_, waitingBytes, isWanted) => {
  const { download, client, text } = prepared({ stallMsMax: 10 }, waitingBytes);
  await download(isWanted);
  expect(client.close).toHaveBeenCalledWith(false);
  expect(text()).toBe("$EOF:mark\r\n");
});
