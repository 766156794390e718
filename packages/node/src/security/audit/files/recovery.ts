/**
 * Finds the last record of the previous process, so that the chain can continue. It reads only the tail, to keep startup fast.
 * `ferrite audit verify` checks everything.
 */
import { algorithmOf, hashBody, type ChainKey } from "../chain-key.ts";
import { LINE_BYTES_MAX } from "../limits.ts";
import { readChainFields, sequenceOfLine, splitLine, CHAIN_STARTED, NO_HASH } from "../record.ts";
import type { ChainStart } from "../chain.ts";
import type { AuditFile, AuditFileSystem } from "./audit-file-system.ts";
import { auditFiles } from "./file-names.ts";
import type { AuditEvent } from "../audit-trail.ts";
import type { ChainHead } from "../audit-log-view.ts";
import { randomBytes } from "node:crypto";
import { auditEvent, auditFailure } from "../events.ts";

export function newChainId(): string {
  return randomBytes(8).toString("hex");
}

/** Returns the head that the next record links to. */
export function startOf(recovered: Recovered): ChainStart {
  if (recovered.kind === "resumed") return recovered.start;
  const sequence = recovered.kind === "damaged" ? recovered.sequence : 0;
  return { sequence, hash: NO_HASH, chain: newChainId() };
}

/** Returns the events that report what recovery found. A clean resume produces none. */
export function openingEvents(recovered: Recovered): AuditEvent[] {
  if (recovered.kind === "empty") return [chainStarted("the first record of this node", null)];
  if (recovered.kind === "damaged") {
    const { problem, sequence, lastHash } = recovered;
    return [chainStarted(problem, { sequence, hash: lastHash ?? NO_HASH })];
  }
  const { tornBytes, file } = recovered;
  const reason = `an unfinished record of ${tornBytes} bytes at the end of ${file.name} was truncated`;
  return tornBytes > 0 ? [auditFailure("audit.torn", "warning", reason)] : [];
}

/** The first record of a chain. `follows` is the head of the previous chain, if there was one. */
export function chainStarted(reason: string, follows: ChainHead | null): AuditEvent {
  if (follows === null) return { ...auditEvent("audit", CHAIN_STARTED, "notice"), reason };
  const before = `${follows.sequence}:${follows.hash === NO_HASH ? "unknown" : follows.hash}`;
  return { ...auditFailure(CHAIN_STARTED, "alert", reason), before };
}

export type Recovered =
  | { readonly kind: "empty" }
  /** The chain continues after `start`. `tornBytes` of an unfinished write were truncated. */
  | {
      readonly kind: "resumed";
      readonly start: ChainStart;
      readonly file: { readonly name: string; readonly sizeBytes: number };
      readonly tornBytes: number;
    }
  /** The chain cannot continue. A new one starts above `sequence` in a new file, and the old file is kept. */
  | {
      readonly kind: "damaged";
      readonly problem: string;
      readonly sequence: number;
      /** The last hash in the file, for investigation. */
      readonly lastHash: string | null;
    };

/** Enough for one complete line followed by a torn one. */
const TAIL_BYTES: number = 2 * LINE_BYTES_MAX;
const NEWLINE = 0x0a;

export async function recoverAuditLog(
  fileSystem: AuditFileSystem,
  directory: string,
  key: ChainKey | null,
): Promise<Recovered> {
  const files = auditFiles(await fileSystem.list(directory));
  const floor = files.at(-1)?.firstSequence ?? 0;
  let tornBytes = 0;
  for (const { name } of files.toReversed()) {
    const file = await fileSystem.open(`${directory}/${name}`, "readWrite");
    try {
      const tail = await readTail(file);
      tornBytes += tail.tornBytes;
      if (tail.tornBytes > 0) await file.truncate(tail.sizeBytes);
      // This file has no complete record, so the last record is in an earlier file.
      if (tail.sizeBytes === 0) continue;
      return evaluate(name, { ...tail, tornBytes }, floor, key);
    } finally {
      await file.close();
    }
  }
  if (files.length === 0) return { kind: "empty" };
  const problem = "there are files, but no record in them";
  return { kind: "damaged", problem, sequence: floor, lastHash: null };
}

interface Tail {
  /** Excludes the torn bytes. */
  readonly sizeBytes: number;
  readonly tornBytes: number;
  /** The last line without its newline, or null if it is missing or too long. */
  readonly lastLine: Buffer | null;
}

/** Writes are sequential, so a line with a newline is complete and anything after the last newline is torn. */
async function readTail(file: AuditFile): Promise<Tail> {
  const sizeBytes = await file.sizeBytes();
  const start = Math.max(0, sizeBytes - TAIL_BYTES);
  const bytes = Buffer.alloc(sizeBytes - start);
  const tail = bytes.subarray(0, await file.read(bytes, start));
  const end = tail.lastIndexOf(NEWLINE);
  if (end < 0 && start === 0) return { sizeBytes: 0, tornBytes: sizeBytes, lastLine: null };
  if (end < 0) return { sizeBytes, tornBytes: 0, lastLine: null };
  const before = end === 0 ? -1 : tail.lastIndexOf(NEWLINE, end - 1);
  const lastLine = before < 0 && start > 0 ? null : tail.subarray(before + 1, end);
  return { sizeBytes: start + end + 1, tornBytes: tail.length - end - 1, lastLine };
}

/** File names already use the sequence numbers up to `floor`. */
function evaluate(name: string, tail: Tail, floor: number, key: ChainKey | null): Recovered {
  const { lastLine: line, sizeBytes, tornBytes } = tail;
  const split = line && splitLine(line);
  const fields = line && readChainFields(line);
  const damaged = (problem: string): Recovered => ({
    kind: "damaged",
    problem: `${problem} (${name})`,
    sequence: Math.max(floor, (line && sequenceOfLine(line)) ?? 0),
    lastHash: split?.hash ?? null,
  });
  if (split === null || fields === null) return damaged("the last line is not a record");
  if (fields.algorithm !== algorithmOf(key)) {
    return damaged("audit-key-file was set or removed since the last record");
  }
  if (hashBody(split.body, key) !== split.hash) {
    return damaged("the last record does not match its hash, or audit-key-file has changed");
  }
  const start = { sequence: fields.sequence, hash: split.hash, chain: fields.chain };
  return { kind: "resumed", start, file: { name, sizeBytes }, tornBytes };
}
