/**
 * Each node knows only its own reads. Before an LRU or LFU eviction, the leader asks the other members about its candidates and uses the
 * lowest staleness that any node reports.
 *
 *   question  by frequency u8 | length u24, database u8, key ...
 *   answer    staleness u32 ...                       (KeyspaceApi.staleness), in the same order
 */
import { DATABASES, type KeyspaceApi } from "@ferrite/storage";
import { withDatabase } from "../../../engine/commands/arguments/database.ts";
import { BACKLOG_RANK, type Candidate } from "./candidates.ts";

/** Longer keys are rare, and are ranked by the leader's own data. */
const KEY_BYTES_MAX = 1024;
const RANK_BYTES = 4;
/** The staleness reported for a missing key. It never lowers a rank. */
const UNKNOWN = 0xffffffff;

export function isAskedAbout({ key, rank }: Candidate): boolean {
  return key.length <= KEY_BYTES_MAX && rank !== BACKLOG_RANK;
}

export function writeQuestion(candidates: readonly Candidate[], byFrequency: boolean): Buffer {
  const parts: Buffer[] = [Buffer.from([byFrequency ? 1 : 0])];
  for (const { key, database } of candidates) {
    const place = Buffer.allocUnsafe(4);
    place.writeUInt32LE(key.length | (database << 24));
    parts.push(place, key);
  }
  return Buffer.concat(parts);
}

/** Returns null if the query is truncated or assumes another policy. */
export function answerQuestion(
  question: Uint8Array,
  keyspace: KeyspaceApi,
  nowMs: number,
): Buffer | null {
  const bytes = Buffer.from(question.buffer, question.byteOffset, question.length);
  if (bytes.length === 0 || (bytes[0] === 1) !== keyspace.countsUses) return null;
  const ranks: number[] = [];
  for (let at = 1; at < bytes.length;) {
    if (at + 4 > bytes.length) return null;
    const start = at + 4;
    const end = start + bytes.readUIntLE(at, 3);
    if (end > bytes.length) return null;
    const database = bytes[at + 3] % DATABASES;
    const ref = withDatabase(keyspace, database, () => keyspace.find(bytes, start, end, nowMs));
    ranks.push(ref === 0 ? UNKNOWN : keyspace.staleness(ref, nowMs));
    at = end;
  }
  const answer = Buffer.allocUnsafe(ranks.length * RANK_BYTES);
  ranks.forEach((rank, place) => answer.writeUInt32LE(rank, place * RANK_BYTES));
  return answer;
}

/** Lowers the candidates' ranks to those in a peer's reply. */
export function takeAnswer(candidates: readonly Candidate[], answer: Uint8Array): void {
  if (answer.length !== candidates.length * RANK_BYTES) return;
  const ranks = new DataView(answer.buffer, answer.byteOffset, answer.length);
  candidates.forEach((candidate, place) => {
    candidate.rank = Math.min(candidate.rank, ranks.getUint32(place * RANK_BYTES, true));
  });
}
