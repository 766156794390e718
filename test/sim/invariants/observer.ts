/** The interface between a simulation and its invariants. A broken invariant throws `Violation`. */
import type { Entry, EntryKind, LogPosition, Message } from "@ferrite/raft";

export class Violation extends Error {
  readonly invariant: string;

  constructor(invariant: string, message: string) {
    super(`${invariant}: ${message}`);
    this.name = "Violation";
    this.invariant = invariant;
  }
}

/** Identifies a log entry without holding its bytes. */
export interface EntryMark {
  readonly term: number;
  /** Checksum of kind and data. */
  readonly sum: number;
  readonly kind: EntryKind;
  /** Term of the previous entry, or -1 if that entry is in a snapshot. */
  readonly previousTerm: number;
}

/** A node's current log by index, including entries that are not durable yet. */
export interface LogMirror {
  readonly marks: ReadonlyMap<number, EntryMark>;
  readonly lastIndex: number;
  /** Index of the snapshot that precedes the log. */
  readonly baseIndex: number;
}

export interface NodeFacts {
  readonly name: string;
  readonly role: string;
  readonly term: number;
  readonly commitIndex: number;
  readonly appliedIndex: number;
  readonly lastIndex: number;
  /** Whether the node would serve a client's read now. */
  readonly servesReads: boolean;
  readonly followerLease?: { readIndex(): number };
}

export interface Invariant {
  /** Called after every step, for every running node. */
  step?(node: NodeFacts): void;
  /** Called when a node has restarted from its disk. */
  restarted?(node: NodeFacts): void;
  becameLeader?(node: NodeFacts, log: LogMirror): void;
  /** Called before the entries are added to the simulator's copy of the node's log (mirror.ts). */
  logWritten?(
    node: NodeFacts,
    log: LogMirror,
    entries: readonly Entry[],
    marks: readonly EntryMark[],
  ): void;
  applied?(
    node: NodeFacts,
    index: number,
    mark: { readonly term: number; readonly sum: number },
  ): void;
  /** Called before the receiver processes a message. */
  delivered?(from: string, to: string, message: Message): void;
  /** Called when a node sends a message. `floor` is the end of its log before corruption, or null. */
  sent?(from: string, to: string, message: Message, floor: LogPosition | null): void;
}
