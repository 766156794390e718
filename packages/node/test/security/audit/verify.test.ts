import { createHash } from "node:crypto";
import { readFileSync, truncateSync, writeFileSync } from "node:fs";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { deriveChainKey } from "../../../src/security/audit/chain-key.ts";
import {
  findAuditFiles,
  nodeOfAuditLog,
  verifyAuditLog,
  type VerificationReport,
} from "../../../src/security/audit/index.ts";
import { LINE_BYTES_MAX } from "../../../src/security/audit/limits.ts";
import type { Anchor } from "../../../src/security/audit/verify/chain-check.ts";
import type { ChainKey } from "../../../src/security/audit/chain-key.ts";
import {
  auditDirectory,
  auditFiles,
  note,
  startWorld,
  temporaryDirectory,
  written,
} from "./audit-trail-world.ts";

interface AuditLog {
  readonly dataDirectory: string;
  readonly head: Anchor;
}

const KEY = "0123456789abcdef0123456789abcdef";

/** Writes ten records, which are spread over several files if `files` is set. */
async function logOfTen(options: { files?: boolean; keyFile?: string } = {}): Promise<AuditLog> {
  const { trail, dataDirectory } = await startWorld({
    settings: {
      ...(options.files === true ? { auditFileBytes: 2500 } : {}),
      auditKeyFile: options.keyFile ?? null,
    },
  });
  for (let at = 2; at <= 10; at++) trail.record(note(`record ${at}`));
  await written(trail);
  await trail.close();
  return { dataDirectory, head: trail.status().head };
}

async function verify(
  dataDirectory: string,
  options: { anchor?: Anchor; key?: ChainKey; allowRestarts?: boolean } = {},
): Promise<VerificationReport> {
  return await verifyAuditLog({
    files: await findAuditFiles([auditDirectory(dataDirectory)]),
    key: options.key ?? null,
    anchor: options.anchor ?? null,
    allowRestarts: options.allowRestarts ?? false,
  });
}

/** Edits the lines of an audit log that consists of one file. */
function edit(dataDirectory: string, change: (lines: string[]) => string[]): void {
  const [file] = auditFiles(dataDirectory);
  const lines = readFileSync(file, "utf8").split("\n").slice(0, -1);
  writeFileSync(
    file,
    change(lines)
      .map((line) => `${line}\n`)
      .join(""),
  );
}

/** Rewrites the audit log with valid hashes and links, as a forger who knows the format would. */
function forge(lines: readonly string[], change: (text: string) => string): string[] {
  let prev = "0".repeat(64);
  return lines.map((line) => {
    const body = change(line.slice(0, -75)).replace(/"prev":"[0-9a-f]{64}"$/, `"prev":"${prev}"`);
    prev = createHash("sha256").update(body).digest("hex");
    return `${body},"hash":"${prev}"}`;
  });
}

describe("Verifying an audit log", () => {
  it.each(["", "no record\n"])(
    "identifies the node that wrote the log even if the first file contains only %j",
    async (text) => {
      const { dataDirectory } = await logOfTen({ files: true });
      const { nodeId } = await verify(dataDirectory);
      const files = auditFiles(dataDirectory);
      writeFileSync(files[0], text);
      expect(nodeId).not.toBeNull();
      expect(await nodeOfAuditLog(files)).toBe(nodeId);
    },
  );

  it("reports line endings that an editor has changed", async () => {
    const { dataDirectory } = await logOfTen();
    edit(dataDirectory, (lines) => lines.map((line) => `${line}\r`));
    expect((await verify(dataDirectory)).problem).toMatchObject({
      kind: "malformed",
      line: 1,
      text: expect.stringContaining("an editor or a text-mode copy") as string,
    });
  });

  it("accepts an intact log in one or several files that matches its anchor (the record hash in the Raft log) (S51)", async () => {
    for (const files of [false, true]) {
      const { dataDirectory, head } = await logOfTen({ files });
      const report = await verify(dataDirectory, { anchor: head });
      expect(report).toMatchObject({ problem: null, records: 10, firstSequence: 1, notices: [] });
      expect(report.last).toEqual(head);
      expect(report.files > 1).toBe(files);
    }
  });

  it("detects any changed byte, and reports its line (S51)", async () => {
    const { dataDirectory } = await logOfTen();
    const [file] = auditFiles(dataDirectory);
    const whole = readFileSync(file);
    const lineOf = (at: number): number =>
      whole.subarray(0, at).toString("latin1").split("\n").length;
    await fc.assert(
      fc.property(
        fc.nat({ max: whole.length - 2 }),
        fc.integer({ min: 1, max: 255 }),
        async (at, flip) => {
          const bytes = Buffer.from(whole);
          bytes[at] ^= flip;
          writeFileSync(file, bytes);
          const { problem } = await verify(dataDirectory);
          // The reported line is correct even if the changed byte removes or adds a line break.
          expect(problem?.line).toBe(lineOf(at));
        },
      ),
      { numRuns: scaled(150) },
    );
  });

  it("reports the file, line and sequence number of a changed record (S51)", async () => {
    const { dataDirectory } = await logOfTen();
    edit(dataDirectory, (lines) => lines.map((line) => line.replace("record 5", "record X")));
    expect((await verify(dataDirectory)).problem).toMatchObject({
      kind: "changed",
      line: 5,
      sequence: 5,
      file: auditFiles(dataDirectory)[0],
    });
  });

  it("detects a record that was changed together with its hash, because the next record no longer links to it (S51)", async () => {
    const { dataDirectory } = await logOfTen();
    edit(dataDirectory, (lines) => {
      const body = lines[4].slice(0, -75).replace("record 5", "record X");
      const hash = createHash("sha256").update(body).digest("hex");
      return lines.with(4, `${body},"hash":"${hash}"}`);
    });
    expect((await verify(dataDirectory)).problem).toMatchObject({
      kind: "chain",
      line: 6,
      sequence: 6,
    });
  });

  it("reports a deleted line as a gap (S51)", async () => {
    const { dataDirectory } = await logOfTen();
    edit(dataDirectory, (lines) => lines.toSpliced(4, 1));
    expect((await verify(dataDirectory)).problem).toMatchObject({
      kind: "gap",
      line: 5,
      sequence: 6,
      text: "record 5 is missing before this one",
    });
  });

  it("reports a deleted file as a gap, but a deleted first file only as a notice, because retention also deletes the first file", async () => {
    const { dataDirectory } = await logOfTen({ files: true });
    const [first, second, ...rest] = auditFiles(dataDirectory);
    const options = { key: null, anchor: null, allowRestarts: false };
    const gap = await verifyAuditLog({ files: [first, ...rest], ...options });
    expect(gap.problem).toMatchObject({ kind: "gap", file: rest[0], line: 1 });
    const front = await verifyAuditLog({ files: [second, ...rest], ...options });
    expect(front.problem).toBeNull();
    expect(front.notices[0]).toMatch(/^records before \d+ are not in these files$/);
  });

  it("reports two swapped lines at the first of the two (S51)", async () => {
    const { dataDirectory } = await logOfTen();
    edit(dataDirectory, (lines) => lines.with(3, lines[4]).with(4, lines[3]));
    expect((await verify(dataDirectory)).problem).toMatchObject({ line: 4, sequence: 5 });
  });

  it("reports a duplicate line as out of order", async () => {
    const { dataDirectory } = await logOfTen();
    edit(dataDirectory, (lines) => lines.toSpliced(5, 0, lines[4]));
    expect((await verify(dataDirectory)).problem).toMatchObject({
      kind: "order",
      line: 6,
      sequence: 5,
    });
  });

  it("detects missing records at the end only if an anchor (the record hash in the Raft log) is given (S51)", async () => {
    const { dataDirectory, head } = await logOfTen();
    edit(dataDirectory, (lines) => lines.slice(0, 7));
    expect((await verify(dataDirectory)).problem).toBeNull();
    expect((await verify(dataDirectory, { anchor: head })).problem).toMatchObject({
      kind: "cut",
      sequence: 7,
      text: "the audit log ends at record 7, but the cluster has anchored record 10",
    });
  });

  it("detects a completely rewritten hash chain if an anchor is given (S51)", async () => {
    const { dataDirectory, head } = await logOfTen();
    edit(dataDirectory, (lines) => forge(lines, (text) => text.replace("record 5", "nothing")));
    expect((await verify(dataDirectory)).problem).toBeNull();
    expect((await verify(dataDirectory, { anchor: head })).problem).toMatchObject({
      kind: "anchor",
      line: 10,
      sequence: 10,
    });
  });

  it("detects a forged hash chain even without an anchor if the chain is keyed with a secret (S51)", async () => {
    const keyFile = `${temporaryDirectory()}/audit.key`;
    writeFileSync(keyFile, KEY, { mode: 0o600 });
    const { dataDirectory } = await logOfTen({ keyFile });
    const key = deriveChainKey(Buffer.from(KEY));
    expect((await verify(dataDirectory, { key })).problem).toBeNull();
    expect((await verify(dataDirectory)).problem).toMatchObject({ kind: "key", line: 1 });
    const other = deriveChainKey(Buffer.from("another key of enough bytes"));
    expect((await verify(dataDirectory, { key: other })).problem).toMatchObject({ kind: "key" });
    edit(dataDirectory, (lines) => forge(lines, (text) => text.replace("record 5", "nothing")));
    expect((await verify(dataDirectory, { key })).problem).toMatchObject({ line: 1 });
  });

  it("reports a restarted hash chain, unless allowRestarts is set", async () => {
    const { dataDirectory } = await logOfTen();
    edit(dataDirectory, (lines) => lines.with(9, lines[9].replace("record 10", "record XX")));
    const { trail } = await startWorld({ dataDirectory });
    trail.record(note("after"));
    await trail.close();
    expect((await verify(dataDirectory)).problem).toMatchObject({ kind: "changed", sequence: 10 });
    edit(dataDirectory, (lines) => lines.slice(0, 9));
    expect((await verify(dataDirectory)).problem).toMatchObject({ kind: "restart", sequence: 11 });
    const allowed = await verify(dataDirectory, { allowRestarts: true });
    expect(allowed).toMatchObject({ problem: null, records: 11 });
    expect(allowed.notices[0]).toContain("a new chain was started after record 9");
  });

  it("reports an unfinished last line as a notice, and an invalid line as malformed", async () => {
    const { dataDirectory } = await logOfTen();
    const [file] = auditFiles(dataDirectory);
    const whole = readFileSync(file);
    truncateSync(file, whole.length - 10);
    const torn = await verify(dataDirectory);
    expect(torn).toMatchObject({ problem: null, records: 9 });
    expect(torn.notices[0]).toContain("an unfinished record");
    for (const line of ["not a record", "x".repeat(LINE_BYTES_MAX + 1), "{}", ""]) {
      writeFileSync(file, Buffer.concat([whole, Buffer.from(`${line}\n`)]));
      expect((await verify(dataDirectory)).problem).toMatchObject({ kind: "malformed", line: 11 });
    }
  });

  it("detects records of another node", async () => {
    const { dataDirectory } = await logOfTen();
    edit(dataDirectory, (lines) =>
      forge(lines, (text) =>
        text.includes('"seq":6,') ? text.replace("00000000000a", "00000000000b") : text,
      ),
    );
    expect((await verify(dataDirectory)).problem).toMatchObject({ kind: "foreign", sequence: 6 });
  });

  it("reports a problem if the anchor refers to a record before the first file", async () => {
    const { dataDirectory, head } = await logOfTen({ files: true });
    const report = await verifyAuditLog({
      files: auditFiles(dataDirectory).slice(-1),
      key: null,
      anchor: { sequence: 1, hash: head.hash },
      allowRestarts: false,
    });
    expect(report.problem).toMatchObject({ kind: "cut" });
  });

  it("refuses a path without audit files", async () => {
    const directory = temporaryDirectory();
    await expect(findAuditFiles([directory])).rejects.toThrow("there are no audit files");
    await expect(findAuditFiles([`${directory}/none`])).rejects.toThrow("no such file");
  });
});
