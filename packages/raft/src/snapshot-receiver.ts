/**
 * The follower's side of a snapshot transfer. Chunks go to the driver in order and without gaps. After the last one, nothing may be
 * appended until the log has been replaced, or the driver would discard entries that this node has acknowledged.
 *
 *      0 ......... storedBytes ......... passedBytes ......... meta.sizeBytes
 *        on disk               at the driver          still wanted
 */
import { invariant } from "./errors.ts";
import type { RaftState } from "./state.ts";
import type { NodeId, SnapshotChunk, SnapshotMeta, SnapshotSource, Term } from "./types.ts";

export class SnapshotReceiver {
  readonly #state: RaftState;
  #meta: SnapshotMeta | null = null;
  /** The leader's term and the snapshot's source, as of the first chunk. */
  #term: Term = 0;
  #source: SnapshotSource | null = null;
  #passedBytes = 0;
  #storedBytes = 0;
  #wholePassed = false;

  constructor(state: RaftState) {
    this.#state = state;
  }

  /** Whether the driver has all chunks and is replacing the state machine and the log. The log must not change meanwhile. */
  isInstalling(): boolean {
    return this.#wholePassed;
  }

  receive(chunk: SnapshotChunk): void {
    if (this.#wholePassed) {
      // Chunks are ignored during an installation. The leader gets a response when it completes.
      return;
    }
    if (this.#isKnownAlready(chunk.meta)) {
      this.#meta = null;
      this.#answerInstalled(chunk.from, chunk.meta);
      return;
    }
    if (this.#isOvertaken(chunk)) {
      return;
    }
    this.#beginIfNew(chunk);
    if (chunk.offsetBytes < this.#passedBytes) {
      // The chunk is a duplicate. If it is stored, its response was lost; otherwise that response is still to come.
      this.#answerStored(chunk.from, chunk.meta);
      return;
    }
    if (chunk.offsetBytes > this.#passedBytes) {
      this.#answerStored(chunk.from, chunk.meta);
      return;
    }
    this.#passedBytes += chunk.lengthBytes;
    this.#wholePassed = chunk.done;
    this.#state.outbox.passSnapshotChunk(chunk);
  }

  /** Records that the driver has stored the bytes before `nextOffsetBytes`. An offset that does not advance rewinds the transfer. */
  chunkStored(meta: SnapshotMeta, nextOffsetBytes: number): void {
    if (this.#meta?.index !== meta.index || nextOffsetBytes > this.#passedBytes) {
      // The report belongs to an abandoned transfer.
      return;
    }
    if (nextOffsetBytes <= this.#storedBytes) {
      this.#passedBytes = nextOffsetBytes;
      this.#wholePassed = false;
    }
    this.#storedBytes = nextOffsetBytes;
    if (this.#state.leader !== null) {
      this.#answerStored(this.#state.leader, meta);
    }
  }

  /** Called when the driver has replaced the state machine, the log and the snapshot on disk. */
  installed(meta: SnapshotMeta): void {
    invariant(
      this.#wholePassed && this.#meta?.index === meta.index,
      "installWithoutSnapshot",
      "the driver installed a snapshot that was not handed to it as a whole",
    );
    this.#meta = null;
    this.#wholePassed = false;
    this.#state.installSnapshot(meta);
    if (this.#state.leader !== null) {
      this.#answerInstalled(this.#state.leader, meta);
    }
  }

  /**
   * A snapshot is redundant if its position is already committed or in the log, which then matches it up to there. Installing it could
   * drop later entries that were acknowledged.
   */
  #isKnownAlready(meta: SnapshotMeta): boolean {
    if (meta.index > this.#state.commitIndex && this.#state.log.matches(meta.index, meta.term)) {
      this.#state.commitTo(meta.index);
    }
    return meta.index <= this.#state.commitIndex;
  }

  /** A leader only moves on to newer snapshots, so a chunk of an older one in the same term is stale. */
  #isOvertaken(chunk: SnapshotChunk): boolean {
    return this.#meta !== null && this.#term === chunk.term && chunk.meta.index < this.#meta.index;
  }

  #beginIfNew(chunk: SnapshotChunk): void {
    // Two nodes' snapshots at the same index can differ in their bytes, so their chunks must not be mixed.
    const same =
      this.#term === chunk.term &&
      isSameSource(this.#source, chunk.source ?? null) &&
      this.#meta?.index === chunk.meta.index &&
      this.#meta.sizeBytes === chunk.meta.sizeBytes;
    if (!same) {
      this.#meta = chunk.meta;
      this.#term = chunk.term;
      this.#source = chunk.source ?? null;
      this.#passedBytes = 0;
      this.#storedBytes = 0;
    }
  }

  #answerStored(to: NodeId, meta: SnapshotMeta): void {
    this.#state.outbox.send({
      kind: "snapshotResponse",
      from: this.#state.id,
      to,
      term: this.#state.term,
      index: meta.index,
      nextOffsetBytes: this.#storedBytes,
      installed: false,
    });
  }

  #answerInstalled(to: NodeId, meta: SnapshotMeta): void {
    const { outbox, id, term, commitIndex } = this.#state;
    outbox.sendAfterPersist({
      kind: "snapshotResponse",
      from: id,
      to,
      term,
      index: meta.index,
      nextOffsetBytes: meta.sizeBytes,
      installed: true,
    });
    outbox.acknowledge({
      kind: "appendResponse",
      from: id,
      to,
      term,
      success: true,
      matchIndex: commitIndex,
      rejectedIndex: 0,
      hintIndex: 0,
      hintTerm: 0,
    });
  }
}

function isSameSource(one: SnapshotSource | null, other: SnapshotSource | null): boolean {
  return one?.node === other?.node && one?.incarnation === other?.incarnation;
}
