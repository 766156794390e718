/** Collects the output of the roles until the driver takes it as one Ready. */
import type { EntriesWanted, Ready, ReadState, RoleChange, SnapshotWanted } from "./ready.ts";
import type { AppendResponse, Entry, HardState, Index, Message, SnapshotChunk } from "./types.ts";

export class Outbox {
  #messages: Message[] = [];
  #messagesAfterPersist: Message[] = [];
  /** The position of this Ready's acknowledgement in `#messagesAfterPersist`, or -1. */
  #acknowledgementAt = -1;
  #reads: ReadState[] = [];
  #readsFailed: number[] = [];
  #snapshotChunks: SnapshotChunk[] = [];
  #snapshotsWanted: SnapshotWanted[] = [];
  #entriesWanted: EntriesWanted[] = [];
  #roleChange: RoleChange | null = null;
  #lastRoleChange: RoleChange | null = null;

  /** Queues a message that need not wait for the disk. */
  send(message: Message): void {
    this.#messages.push(message);
  }

  /** Queues a message that is sent only after all entries and votes so far are durable. */
  sendAfterPersist(message: Message): void {
    this.#messagesAfterPersist.push(message);
  }

  /** Keeps one acknowledgement per Ready for the same leader and term, because a higher match index implies the lower ones. */
  acknowledge(response: AppendResponse): void {
    const earlier = this.#acknowledgement();
    if (
      earlier?.kind === "appendResponse" &&
      earlier.to === response.to &&
      earlier.term === response.term
    ) {
      if (response.matchIndex > earlier.matchIndex) {
        this.#messagesAfterPersist[this.#acknowledgementAt] = response;
      }
      return;
    }
    this.#acknowledgementAt = this.#messagesAfterPersist.length;
    this.#messagesAfterPersist.push(response);
  }

  /** Avoids indexing the array with -1, which is a slow property lookup. */
  #acknowledgement(): Message | undefined {
    const at = this.#acknowledgementAt;
    return at < 0 ? undefined : this.#messagesAfterPersist[at];
  }

  readConfirmed(requestId: number, index: Index): void {
    this.#reads.push({ requestId, index });
  }

  readFailed(requestId: number): void {
    this.#readsFailed.push(requestId);
  }

  passSnapshotChunk(chunk: SnapshotChunk): void {
    this.#snapshotChunks.push(chunk);
  }

  wantSnapshot(wanted: SnapshotWanted): void {
    this.#snapshotsWanted.push(wanted);
  }

  wantEntries(wanted: EntriesWanted): void {
    this.#entriesWanted.push(wanted);
  }

  /** Only the last change before a Ready is reported, and only if it differs from the previous report. */
  roleChanged(change: RoleChange): void {
    const reported = this.#lastRoleChange;
    const same =
      reported !== null &&
      reported.role === change.role &&
      reported.term === change.term &&
      reported.leader === change.leader;
    this.#roleChange = same ? null : change;
  }

  isEmpty(): boolean {
    return (
      this.#messages.length === 0 &&
      this.#messagesAfterPersist.length === 0 &&
      this.#reads.length === 0 &&
      this.#readsFailed.length === 0 &&
      this.#snapshotChunks.length === 0 &&
      this.#snapshotsWanted.length === 0 &&
      this.#entriesWanted.length === 0 &&
      this.#roleChange === null
    );
  }

  /** Returns the collected output and empties the outbox. */
  take(hardState: HardState | null, entries: readonly Entry[], committed: readonly Entry[]): Ready {
    const ready: Ready = {
      hardState,
      entries,
      messages: this.#messages,
      messagesAfterPersist: this.#messagesAfterPersist,
      committed,
      reads: this.#reads,
      readsFailed: this.#readsFailed,
      roleChange: this.#roleChange,
      snapshotChunks: this.#snapshotChunks,
      snapshotsWanted: this.#snapshotsWanted,
      entriesWanted: this.#entriesWanted,
    };
    this.#lastRoleChange = this.#roleChange ?? this.#lastRoleChange;
    this.#messages = [];
    this.#messagesAfterPersist = [];
    this.#acknowledgementAt = -1;
    this.#reads = [];
    this.#readsFailed = [];
    this.#snapshotChunks = [];
    this.#snapshotsWanted = [];
    this.#entriesWanted = [];
    this.#roleChange = null;
    return ready;
  }
}
