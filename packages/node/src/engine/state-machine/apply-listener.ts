/** How this node takes part in apply: it knows who waits for which batch. */
import type { UsersChange } from "@ferrite/acl";
import type { Index, NodeId } from "@ferrite/raft";
import type { BatchReader } from "./batch.ts";
import type { SessionVerdict } from "./sessions.ts";
import type { WaitingListener } from "./waiting-listener.ts";
import type { WriteClient } from "./write-client.ts";

export interface ApplyListener {
  /** A batch of commands comes up. The clients that wait for it, in order, when it is this node's and runs now. */
  batch(reader: BatchReader, verdict: SessionVerdict): readonly WriteClient[] | null;
  /** A command threw: a defect of ours. It changed the same on every node and its client gets an error. */
  commandThrew(name: string, error: unknown): void;
  /** So many keys whose time was up have gone with an entry. */
  expired(count: number): void;
  /** Keys begin to be removed, for this reason; null: it is over. */
  removing?(cause: "expire-cycle" | "eviction-cycle" | null): void;
  evicted?(count: number): void;
  /** The users have changed, just now: nothing behind it has run. */
  usersChanged(change: UsersChange, index: Index): void;
  /** A comparison of states begins here, or `origin` says what its state was (cluster/replica/checks/state-checks.ts). */
  stateWrite?(words: readonly string[], origin: NodeId, index: Index): void;
  /** Who of this node waits for keys. */
  readonly waiting?: WaitingListener;
  /** The members, their change, their configuration or the feature level have changed. */
  membersChanged(index: Index): void;
}
