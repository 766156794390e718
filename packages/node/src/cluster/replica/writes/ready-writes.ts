/**
 * Persists each Ready in order, and releases its messages once it is durable. A vote or an acknowledgement may leave only after the write
 * that it promises (ready.ts in the Raft core, rule 3).
 *
 * On a full disk, votes do not wait for earlier entries, because the log stores them separately. A vote is decided against the in-memory
 * log, including unwritten entries, so it is no less safe.
 */
import type { Entry, HardState, Message, NodeId, Ready, Term } from "@ferrite/raft";
import type { LogWriter } from "@ferrite/storage";

export interface ReadyWritesEvents {
  /** Entries were handed to the log. */
  written(entries: readonly Entry[]): void;
  /** A Ready is durable, so its messages may be sent and its last entry counts as persisted. */
  durable(messages: readonly Message[], last: Entry | undefined): void;
}

/** A log that reports whether its writes are waiting for disk space. */
export interface FillingLog extends LogWriter {
  readonly isFull: boolean;
}

export class ReadyWrites {
  readonly #log: FillingLog;
  readonly #events: ReadyWritesEvents;
  /** The messages that each pending disk write will release, oldest first. */
  readonly #onTheirWay: Message[][] = [];
  /** The term and vote last submitted to the log. */
  #term: Term;
  #vote: NodeId | null;

  constructor(log: FillingLog, recovered: HardState, events: ReadyWritesEvents) {
    this.#log = log;
    this.#events = events;
    this.#term = recovered.term;
    this.#vote = recovered.vote;
  }

  persist(ready: Ready): void {
    const { messagesAfterPersist } = ready;
    const votes = this.#log.isFull ? messagesAfterPersist.filter(isVote) : [];
    if (votes.length === 0) {
      this.#persist(ready, messagesAfterPersist);
      return;
    }
    this.#persist(
      ready,
      messagesAfterPersist.filter((message) => !isVote(message)),
    );
    this.#log.keepVote({ term: this.#term, vote: this.#vote }, () => {
      this.#events.durable(votes, undefined);
    });
  }

  #persist({ hardState, entries }: Ready, messagesAfterPersist: readonly Message[]): void {
    if (entries.length === 0 && !this.#promises(hardState)) {
      this.#behindTheLast(messagesAfterPersist);
      return;
    }
    if (hardState !== null) {
      this.#term = hardState.term;
      this.#vote = hardState.vote;
    }
    const messages = [...messagesAfterPersist];
    this.#onTheirWay.push(messages);
    this.#events.written(entries);
    this.#log.submit({ hardState, entries }, () => {
      this.#onTheirWay.shift();
      this.#events.durable(messages, entries.at(-1));
    });
  }

  /** Whether the term or vote has changed. The commit index is only a hint, and is stored with the next write. */
  #promises(hardState: HardState | null): boolean {
    return hardState !== null && (hardState.term !== this.#term || hardState.vote !== this.#vote);
  }

  /** Releases messages that need no write of their own, once all earlier writes are durable. */
  #behindTheLast(messages: readonly Message[]): void {
    // Without messages, `durable` must not be called: it could rerun the replica's loop, which would retry failed reads
    // endlessly.
    if (messages.length === 0) return;
    const last = this.#onTheirWay.at(-1);
    if (last === undefined) this.#events.durable(messages, undefined);
    else last.push(...messages);
  }
}

function isVote(message: Message): boolean {
  return message.kind === "voteResponse";
}
