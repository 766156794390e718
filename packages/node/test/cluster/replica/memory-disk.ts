/** An in-memory disk that survives a node's restarts. */
import type { Entry, HardState, SnapshotMeta } from "@ferrite/raft";
import type {
  LogCursor,
  LogWrite,
  LogWriter,
  SnapshotSink,
  SnapshotStore,
  TermLookup,
} from "@ferrite/storage";

export class MemoryDisk {
  /** The pending operations of a hung disk, or null while it works. */
  #held: (() => void)[] | null = null;
  hardState: HardState | null = null;
  entries: Entry[] = [];
  /** While this is false, committing a snapshot never completes. */
  keepsSnapshots = true;
  readsSnapshots = true;
  /** While this is false, log cursors find no entries, so a follower that is behind the log cache gets a snapshot. */
  findsEntries = false;
  snapshot: { readonly meta: SnapshotMeta; readonly bytes: Buffer } | null = null;

  /** Holds back all further writes and completions. */
  hang(): void {
    this.#held ??= [];
  }

  /** Ends the hang and runs the pending operations. */
  answerAgain(): void {
    const held = this.#held ?? [];
    this.#held = null;
    for (const run of held) run();
  }

  /** `whenDone` schedules completions. */
  log(whenDone: (run: () => void) => void): LogWriter {
    const later = (run: () => void): void => whenDone(() => this.#unlessHung(run));
    return {
      submit: (write, onDurable) => {
        this.#unlessHung(() => {
          this.#write(write);
          later(onDurable);
        });
      },
      keepVote: ({ term, vote }, onKept) => {
        this.#unlessHung(() => {
          this.hardState = { term, vote, commit: this.hardState?.commit ?? 0 };
          later(onKept);
        });
      },
      compact: (upTo) => {
        this.entries = this.entries.filter(({ index }) => index > upTo);
      },
      reset: (_position, onDurable) => {
        this.entries = [];
        later(onDurable);
      },
      close: (onClosed) => later(onClosed),
    };
  }

  /** Reads one entry at a time. */
  cursor(from: number, termAt: TermLookup, later: (run: () => void) => void): LogCursor {
    const cursor: { nextIndex: number } & Pick<LogCursor, "read"> = {
      nextIndex: from,
      read: (_bytesMax, done) =>
        later(() => {
          const found = this.entries.filter(
            ({ index, term }) =>
              this.findsEntries && index === cursor.nextIndex && term === termAt(index),
          );
          cursor.nextIndex += found.length;
          done(null, found);
        }),
    };
    return cursor;
  }

  #write({ hardState, entries }: LogWrite): void {
    if (hardState !== null) this.hardState = hardState;
    if (entries.length === 0) return;
    this.entries = this.entries.filter(({ index }) => index < entries[0].index);
    this.entries.push(...entries);
  }

  #unlessHung(run: () => void): void {
    if (this.#held === null) run();
    else this.#held.push(run);
  }

  snapshots(later: (run: () => void) => void): SnapshotStore {
    return {
      latest: () => this.snapshot?.meta ?? null,
      create: (meta) => this.#sink(meta, later),
      read: (meta, { offsetBytes, lengthBytes }, onRead) => {
        const kept = this.snapshot;
        later(() => {
          if (!this.readsSnapshots) onRead(new Error("input/output error"), Buffer.alloc(0));
          else if (kept?.meta.index !== meta.index) onRead(new Error("pruned"), Buffer.alloc(0));
          else onRead(null, kept.bytes.subarray(offsetBytes, offsetBytes + lengthBytes));
        });
      },
      prune: () => undefined,
      hold: () => () => undefined,
    };
  }

  #sink(meta: SnapshotMeta, later: (run: () => void) => void): SnapshotSink {
    const parts: Buffer[] = [];
    return {
      writtenBytes: 0,
      write: (bytes, onWritten) => {
        parts.push(Buffer.from(bytes));
        later(() => onWritten(null));
      },
      commit: (onDurable) =>
        later(() => {
          if (!this.keepsSnapshots) return;
          const bytes = Buffer.concat(parts);
          this.snapshot = { meta: { ...meta, sizeBytes: bytes.length }, bytes };
          onDurable(null);
        }),
      abort: () => undefined,
    };
  }
}
