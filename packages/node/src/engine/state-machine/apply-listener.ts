/** Connects apply to the local node, which knows the clients that wait for each batch. */
import type { UsersChange } from "@ferrite/acl";
import type { Entry, Index, NodeId } from "@ferrite/raft";
import type { DiskWait } from "../commands/views/cold-keys.ts";
import type { BatchReader } from "./batch.ts";
import type { SessionVerdict } from "./sessions.ts";
import type { WriteClient } from "./write-client.ts";
import type { Reply } from "../resp/reply.ts";
import type { Waiter } from "./waiting-clients.ts";

export interface ApplyListener {
  /** Called before a batch of commands. Returns its clients in record order if the batch is this node's and will run, else null. */
  batch(reader: BatchReader, verdict: SessionVerdict): readonly WriteClient[] | null;
  /**
   * The caller of `apply` can wait for a cold value that a request has failed to read (`StateMachine.awaited`).
   * Otherwise that failure is thrown.
   */
  readonly awaitsValues?: boolean;
  /** With this, a request that can be undone also waits for a value that is not in memory. Otherwise that read blocks. */
  readonly diskWait?: DiskWait | undefined;
  /** A command threw because of a bug. Its effect is the same on every node, and its client gets an error. */
  commandThrew(name: string, error: unknown): void;
  /** Reports how many expired keys an entry has removed. */
  expired(count: number): void;
  /** Called with the cause before the keys of an expiry or eviction entry are removed, and with null afterwards. */
  removing?(cause: "expire-cycle" | "eviction-cycle" | null): void;
  evicted?(count: number): void;
  /** The records that follow are this user's, until the next call. Null: apply runs no user's records. */
  userRuns?(userId: number | null): void;
  /** Called right after the users change, before any later record runs. */
  usersChanged(change: UsersChange, index: Index): void;
  /**
   * A comparison of the members' state hashes starts at `index`, or `origin` reports its hash
   * (cluster/replica/checks/state-checks.ts).
   */
  stateWrite?(words: readonly string[], origin: NodeId, index: Index): void;
  /** Handles this node's blocked clients. */
  readonly waiting?: WaitingListener;
  /** The members, a pending membership change, the Raft configuration or the feature level have changed. */
  membersChanged(index: Index): void;
}

/** Follows the records of a batch, counted from 1. It never influences their outcome. */
export interface CommandObserver {
  commandStarts(entry: Entry, command: number): void;
  /** Called before the command's client is notified. */
  commandFinished(command: number): void;
  /** The command has not run after all, through no fault of its own. */
  commandInterrupted?(): void;
}

/** Limits how long apply runs without yielding to the event loop. */
export interface ApplyTimeSlice {
  /** Checked between the commands of an entry, and while many unblocked clients are served. True postpones the rest. */
  isOver(): boolean;
}

/** This many unblocked clients are served without yielding, so no read runs between them and the record that unblocked them. */
export const SERVED_AT_ONCE_MIN = 128;

/** Connects the wait queues to this node's clients. The methods are called for the waiters of every node. */
export interface WaitingListener {
  /** The waiter is about to be served. Returns its reply, or null if the client is on another node. */
  beginAnswer(waiter: Waiter): Reply | null;
  endAnswer(waiter: Waiter, index: number): void;
  /**
   * The key at argument `index` has data for the waiter. Before it is served, its node must propose a claim: a log
   * entry that proves that the client still waits.
   */
  offered(waiter: Waiter, index: number): void;
  /** The waiter was removed from its queues, for example because its node was unreachable or has restarted. */
  dropped(waiter: Waiter): void;
}
