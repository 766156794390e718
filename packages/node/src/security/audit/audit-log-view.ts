/** The audit log as FERRITE.AUDIT reads it. A line is a record as stored in the file, including its line ending. */
import type { ClientView } from "../client/client-view.ts";

/** A position in an audit hash chain: a record's sequence number and its hash (64 hex digits). */
export interface ChainHead {
  readonly sequence: number;
  readonly hash: string;
}

export type AuditPage =
  | { readonly ok: true; readonly lines: readonly Buffer[] }
  | { readonly ok: false; readonly errorText: string };

export interface SinkStatus {
  readonly name: string;
  readonly delivered: number;
  readonly failures: number;
  readonly dropped: number;
  readonly queuedRecords: number;
  readonly queuedBytes: number;
  /** The sink's current error, or null. */
  readonly failure: string | null;
}

export interface AuditStatus {
  readonly enabled: boolean;
  /** The newest record. Its sequence is 0 before the first record. */
  readonly head: ChainHead;
  /** The ID of the hash chain; empty if auditing is off. */
  readonly chain: string;
  /** This node's latest anchor: the newest of its chain heads that the replicated state records. */
  readonly anchored: ChainHead | null;
  /** The latest anchor of every node. */
  readonly anchors: readonly (readonly [nodeId: string, anchor: ChainHead])[];
  /** The number of records since startup. */
  readonly records: number;
  /** Events that were not recorded because the queue was full. */
  readonly dropped: number;
  /** Repeated events that were counted instead of recorded individually. */
  readonly repeated: number;
  /** The files first, then the sinks. */
  readonly sinks: readonly SinkStatus[];
  /** Why commands that require auditing are currently rejected, or null. */
  readonly refusal: string | null;
}

export interface AuditLogView {
  /** Records that a client reads the log: once per connection and user, not per page. */
  readBy(reader: ClientView): void;
  status(): AuditStatus;
  /** Reads the newest records, newest first. `done` is called once, possibly synchronously. */
  newest(count: number, done: (page: AuditPage) => void): void;
  /** Reads the records after sequence `after`, oldest first. */
  since(after: number, count: number, done: (page: AuditPage) => void): void;
  /**
   * Like `since`, but waits for a record, and gives an empty page on timeout. Returns a function that cancels the wait,
   * after which `done` is not called.
   */
  follow(
    query: { readonly after: number; readonly count: number; readonly timeoutMs: number },
    done: (page: AuditPage) => void,
  ): () => void;
}

/** This node's audit log, as commands see it. */
export interface AuditView {
  /** Why commands that require auditing are currently rejected (`audit-on-failure block`), or null. */
  refusal(): string | null;
  /** Absent if the log cannot be read back. */
  readonly log?: AuditLogView;
}
