/** Reads entries for lagging followers from the leader's disk. A follower whose entries are gone gets a snapshot instead. */
import type { EntriesWanted, NodeId } from "@ferrite/raft";
import type { LogCursor } from "@ferrite/storage";
import { ReplicaPart } from "../context/context.ts";

export class StoredEntries extends ReplicaPart {
  /** The entry data read since the start. */
  readBytes = 0;
  /** The cursors between reads, by follower. Each holds some megabytes of read-ahead. */
  readonly #cursors = new Map<NodeId, LogCursor>();

  provide(wanted: EntriesWanted): void {
    const replica = this.replica;
    const cursor = this.#takeCursor(wanted);
    cursor.read(replica.limits.appendBytesMax, (error, entries) => {
      if (replica.service.isStopped) return;
      if (error !== null) replica.ports.events.logUnreadable?.(error);
      if (entries.length > 0) this.#cursors.set(wanted.to, cursor);
      for (const { data } of entries) this.readBytes += data.length;
      replica.core.entriesRead(wanted, entries);
      replica.plan();
    });
  }

  tick(): void {
    if (this.#cursors.size === 0) return;
    const { progress } = this.replica.core.status();
    for (const [to, { nextIndex }] of this.#cursors) {
      if (progress.get(to)?.nextIndex !== nextIndex) this.#cursors.delete(to);
    }
  }

  #takeCursor({ to, index }: EntriesWanted): LogCursor {
    const kept = this.#cursors.get(to);
    this.#cursors.delete(to);
    if (kept?.nextIndex === index) return kept;
    return this.replica.ports.logCursor(index, (at) => this.replica.core.compactedTermAt(at));
  }
}
