/** Reads entries for lagging followers from the leader's disk. A follower whose entries are gone gets a snapshot instead. */
import type { EntriesWanted, NodeId, RaftCoreApi } from "@ferrite/raft";
import type { LogCursor } from "@ferrite/storage";
import type { ReplicaPorts } from "../options.ts";

export interface StoredEntriesPorts extends Pick<ReplicaPorts, "logCursor" | "events"> {
  readonly core: RaftCoreApi;
  readonly appendBytesMax: number;
  isStopped(): boolean;
  /** Schedules a round: one pass of the replica's loop over all pending input. */
  plan(): void;
}

export class StoredEntries {
  /** The entry data read since the start. */
  readBytes = 0;
  readonly #ports: StoredEntriesPorts;
  /** The cursors between reads, by follower. Each holds some megabytes of read-ahead. */
  readonly #cursors = new Map<NodeId, LogCursor>();

  constructor(ports: StoredEntriesPorts) {
    this.#ports = ports;
  }

  provide(wanted: EntriesWanted): void {
    const ports = this.#ports;
    const cursor = this.#takeCursor(wanted);
    cursor.read(ports.appendBytesMax, (error, entries) => {
      if (ports.isStopped()) return;
      if (error !== null) ports.events.logUnreadable?.(error);
      if (entries.length > 0) this.#cursors.set(wanted.to, cursor);
      for (const { data } of entries) this.readBytes += data.length;
      ports.core.entriesRead(wanted, entries);
      ports.plan();
    });
  }

  tick(): void {
    if (this.#cursors.size === 0) return;
    const { progress } = this.#ports.core.status();
    for (const [to, { nextIndex }] of this.#cursors) {
      if (progress.get(to)?.nextIndex !== nextIndex) this.#cursors.delete(to);
    }
  }

  #takeCursor({ to, index }: EntriesWanted): LogCursor {
    const kept = this.#cursors.get(to);
    this.#cursors.delete(to);
    if (kept?.nextIndex === index) return kept;
    return this.#ports.logCursor(index, (at) => this.#ports.core.compactedTermAt(at));
  }
}
