import { copyFileSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { NodeFileSystem } from "@ferrite/storage";
import { pino } from "pino";
import { expect, it, onTestFinished } from "vitest";
import { HistoryFile } from "../../../src/app/startup/identity/history-file.ts";
import {
  DiskHistory,
  SEEN_PEERS_MAX,
  STARTS_KEPT_MAX,
  withStart,
  type StoredHistory,
} from "../../../src/cluster/transport/disk-history.ts";

const [A, B] = ["a", "b"].map((digit) => `0a1b2c3d-0000-4000-8000-00000000000${digit}`);

/** Each letter is the token of one start. */
function node(id: string, tokens: string, index: number, floorIndex = 0): DiskHistory {
  let stored: StoredHistory | null = null;
  for (const [incarnation, token] of tokens.split("").entries())
    stored = withStart(stored, { incarnation, token });
  const log = {
    commitIndex: () => index,
    durableIndex: () => index,
    lastIndex: () => index,
    floor: () => (floorIndex === 0 ? null : { index: floorIndex, term: 1 }),
  };
  return new DiskHistory(id, log, stored!, () => undefined);
}

it.each([
  ["a restart", "xyz", 10, 0, false],
  ["a repair of a corrupt log", "xyz", 2, 10, false],
  ["more restarts than it remembers", `xy${"z".repeat(STARTS_KEPT_MAX)}`, 10, 0, false],
  ["the loss of its latest start", "x", 10, 0, true],
  ["other starts in place of the latest", "xqr", 10, 0, true],
  ["the loss of its latest entry", "xyz", 9, 0, true],
])(
  "after %s (%s, index %i, floor %i), a node finds that its disk is older: %s",
  (_what, tokens, index, floor, isOlder) => {
    const [peer, later] = [node(B, "p", 10), node(A, tokens, index, floor)];
    peer.observe(A, node(A, "xy", 10).report());
    peer.observe(A, later.report());
    expect(later.observe(B, peer.report()) !== null).toBe(isOlder);
  },
);

it(`a node remembers the ${SEEN_PEERS_MAX} peers that it has heard last`, () => {
  const own = node(A, "x", 1);
  for (let peer = 0; peer <= SEEN_PEERS_MAX; peer++)
    own.observe(`${peer}`, node(B, "p", 1).report());
  const { seen } = own.report();
  expect([seen.length, seen[0].nodeId]).toEqual([SEEN_PEERS_MAX, "1"]);
});

function directory() {
  const dataDirectory = mkdtempSync(join(tmpdir(), "ferrite-history-"));
  onTestFinished(() => rmSync(dataDirectory, { recursive: true }));
  const lines: string[] = [];
  const logger = pino({}, { write: (line) => lines.push(line) });
  const open = (nodeId = A) =>
    new HistoryFile({
      fileSystem: new NodeFileSystem(),
      dataDirectory,
      nodeId,
      incarnation: 2 ** 31,
      logger,
    });
  return { path: join(dataDirectory, "disk-history.json"), open, lines };
}

it("a disk-history.json in format 1 is continued, and a new node ID starts another", async () => {
  const { path, open } = directory();
  copyFileSync(join(import.meta.dirname, "recorded-disk-history.json"), path);
  const file = open();
  expect(file.initial).toMatchObject({
    starts: [{ incarnation: 2 ** 30 }, {}],
    seen: [{ nodeId: B, keptIndex: 17 }],
  });
  for (const keptIndex of [18, 19])
    file.save({ ...file.initial, seen: [{ ...file.initial.seen[0], keptIndex }] });
  await file.close();
  expect(open().initial.seen).toMatchObject([{ keptIndex: 19 }]);
  expect(open(B).initial).toMatchObject({ starts: [{}], seen: [] });
});

it("a corrupt disk-history.json is reported, and does not prevent the start", () => {
  const { path, open, lines } = directory();
  writeFileSync(path, "{");
  expect(open().initial.starts).toHaveLength(1);
  expect(lines.join("")).toContain("is corrupt");
});
