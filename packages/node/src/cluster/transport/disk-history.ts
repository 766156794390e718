/**
 * Detects that this node runs on an older copy of its disk, such as a restored snapshot of its virtual machine. It would have forgotten
 * votes and acknowledgements. Each hello says how far the sender's disk has come, and what the sender has seen of the other disks. A node
 * whose disk is behind what a peer has seen of it exchanges no payload any more. See "An older copy" in disk-repair/DESIGN.md.
 */
import type { RaftCoreApi } from "@ferrite/raft";
import { z } from "zod";
import type { Validated } from "../../platform/files/validated.ts";

/** A node that restarts more often without meeting a peer is still compared by its log. */
export const STARTS_KEPT_MAX = 32;
/** The peers that were heard least recently are forgotten. It is twice the most members of a cluster. */
export const SEEN_PEERS_MAX = 128;
/** A copy of a running node's disk is recognized once the node has reported a later index. */
export const HISTORY_REPORT_MS = 1000;

/** A copy counts its starts as the original has, so each start also has a random token. */
const startSchema = z.object({ incarnation: z.int().min(0), token: z.string().max(64) });
type Start = Validated<typeof startSchema>;

/** The latest start of a disk, and an index up to which its log is committed and durable. No later state of that disk has less. */
const markSchema = startSchema.extend({ nodeId: z.uuid(), keptIndex: z.int().min(0) });
type Mark = Validated<typeof markSchema>;

export const storedHistorySchema = z.object({
  /** Oldest first. */
  starts: z.array(startSchema).min(1).max(STARTS_KEPT_MAX),
  seen: z.array(markSchema).max(SEEN_PEERS_MAX),
});
export type StoredHistory = Validated<typeof storedHistorySchema>;

/** `endIndex` includes entries that were lost to corruption, because the node accounts for those by itself. */
export const historyReportSchema = storedHistorySchema.extend({
  keptIndex: z.int().min(0),
  endIndex: z.number().min(0),
});
export type HistoryReport = Validated<typeof historyReportSchema>;

type Log = Pick<RaftCoreApi, "commitIndex" | "durableIndex" | "lastIndex" | "floor">;

/** Adds a start. The result must be durable before it is reported. */
export function withStart(stored: StoredHistory | null, start: Start): StoredHistory {
  const starts = [...(stored?.starts ?? []), start].slice(-STARTS_KEPT_MAX);
  return { starts, seen: stored?.seen ?? [] };
}

export class DiskHistory {
  readonly #nodeId: string;
  readonly #log: Log;
  readonly #save: (history: StoredHistory) => void;
  #stored: StoredHistory;

  /** `save` need not finish before it returns, because a lost mark only makes this node a weaker witness. */
  constructor(
    nodeId: string,
    log: Log,
    stored: StoredHistory,
    save: (next: StoredHistory) => void,
  ) {
    this.#nodeId = nodeId;
    this.#log = log;
    this.#stored = stored;
    this.#save = save;
  }

  report(): HistoryReport {
    const log = this.#log;
    return {
      ...this.#stored,
      keptIndex: Math.min(log.commitIndex(), log.durableIndex()),
      endIndex: Math.max(log.lastIndex(), log.floor()?.index ?? 0),
    };
  }

  /** Takes a peer's report. Returns what the peer knows that this node's disk lacks, or null. */
  observe(peerId: string, report: HistoryReport): string | null {
    this.#remember(peerId, report);
    const own = report.seen.find(({ nodeId }) => nodeId === this.#nodeId);
    return own === undefined ? null : missingIn(this.report(), own);
  }

  #remember(nodeId: string, report: HistoryReport): void {
    const { starts, seen } = this.#stored;
    const before = seen.find((mark) => mark.nodeId === nodeId);
    // The mark stays, so that the peer finds it in the next hello. A late hello of an earlier process ends here too.
    if (before !== undefined && missingIn(report, before) !== null) return;
    const start = report.starts.at(-1)!;
    const keptIndex = Math.max(report.keptIndex, before?.keptIndex ?? 0);
    if (start.token === before?.token && keptIndex === before.keptIndex) return;
    const marks = [...seen.filter((mark) => mark !== before), { ...start, nodeId, keptIndex }];
    this.#stored = { starts, seen: marks.slice(-SEEN_PEERS_MAX) };
    this.#save(this.#stored);
  }
}

function missingIn({ starts, endIndex }: HistoryReport, mark: Mark): string | null {
  const same = starts.find(({ incarnation }) => incarnation === mark.incarnation);
  const isLater = mark.incarnation > starts.at(-1)!.incarnation;
  if (isLater || (same !== undefined && same.token !== mark.token))
    return "a start of this node that its disk does not record";
  if (mark.keptIndex <= endIndex) return null;
  return `this node's log at index ${mark.keptIndex}, and it now ends at ${endIndex}`;
}
