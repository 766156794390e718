/** Serves FERRITE.AUDIT from the ring buffer, or from the files for older records. */
import type { AuditPage, AuditLogView } from "./audit-log-view.ts";
import type { AuditClock } from "./clock.ts";
import type { FileReader } from "./files/file-reader.ts";
import { FOLLOWERS_MAX, PAGE_BYTES_MAX, PAGE_RECORDS_MAX } from "./limits.ts";
import { sequenceOfLine } from "./record.ts";

/** A ring buffer of the newest records, so that reading them needs no disk access. */
export interface RingEntry {
  readonly sequence: number;
  /** Includes the trailing newline. */
  readonly line: Buffer;
}

export class Ring {
  readonly #entries: (RingEntry | undefined)[];
  #next = 0;
  #size = 0;

  constructor(capacity: number) {
    this.#entries = Array.from({ length: capacity });
  }

  get size(): number {
    return this.#size;
  }

  push(entry: RingEntry): void {
    this.#entries[this.#next] = entry;
    this.#next = (this.#next + 1) % this.#entries.length;
    this.#size = Math.min(this.#size + 1, this.#entries.length);
  }

  /** The sequence of the oldest entry; Infinity when there is none. */
  get oldestSequence(): number {
    return this.#size === 0 ? Number.POSITIVE_INFINITY : this.#at(0).sequence;
  }

  /** The oldest entries above `after`, at most `count`, oldest first. */
  above(after: number, count: number): RingEntry[] {
    let low = 0;
    let high = this.#size;
    while (low < high) {
      const middle = (low + high) >>> 1;
      if (this.#at(middle).sequence > after) high = middle;
      else low = middle + 1;
    }
    const found: RingEntry[] = [];
    for (let at = low; at < this.#size && found.length < count; at++) found.push(this.#at(at));
    return found;
  }

  #at(position: number): RingEntry {
    const first = this.#next - this.#size + this.#entries.length;
    return this.#entries[(first + position) % this.#entries.length]!;
  }
}

type FollowQuery = Parameters<AuditLogView["follow"]>[0];
type Done = (page: AuditPage) => void;

interface Follower {
  readonly after: number;
  readonly wake: () => void;
}

export class PageReader {
  readonly #ring: Ring;
  readonly #files: FileReader;
  readonly #clock: AuditClock;
  readonly #followers = new Set<Follower>();

  constructor(ring: Ring, files: FileReader, clock: AuditClock) {
    this.#ring = ring;
    this.#files = files;
    this.#clock = clock;
  }

  /** Returns the newest records up to `head`, newest first. If they exceed a page (one reply), the oldest are omitted. */
  newest(head: number, count: number, done: Done): void {
    this.#readUpTo(head, head - Math.min(count, PAGE_RECORDS_MAX), [], done);
  }

  /** Reads repeatedly, because a page may end early at its size limit or at the end of the files. */
  #readUpTo(head: number, after: number, found: readonly Buffer[], done: Done): void {
    this.since(after, head - after, (page) => {
      if (!page.ok) return done(page);
      const lines = pageOf([...page.lines.toReversed(), ...found]);
      const reached = page.lines.length === 0 ? head : (sequenceOfLine(lines[0]) ?? head);
      // Each page must make progress, because a tampered file may contain arbitrary sequence numbers.
      return reached > after && reached < head
        ? this.#readUpTo(head, reached, lines, done)
        : done({ ok: true, lines });
    });
  }

  since(after: number, count: number, onPage: Done): void {
    const wanted = Math.min(count, PAGE_RECORDS_MAX);
    if (this.#ring.oldestSequence <= after + 1) {
      onPage({ ok: true, lines: this.#fromRing(after, wanted) });
      return;
    }
    void this.#fromFiles(after, wanted).then(onPage);
  }

  async #fromFiles(after: number, count: number): Promise<AuditPage> {
    try {
      const lines = await this.#files.above(after, count);
      // Records that have not been written yet are in the ring buffer.
      return { ok: true, lines: lines.length > 0 ? lines : this.#fromRing(after, count) };
    } catch (error) {
      const { message } = error as Error;
      return { ok: false, errorText: `ERR the audit files cannot be read: ${message}` };
    }
  }

  follow(query: FollowQuery & { readonly head: number }, done: Done): () => void {
    if (query.after < query.head) {
      let wanted = true;
      this.since(query.after, query.count, (page) => {
        if (wanted) done(page);
      });
      return () => {
        wanted = false;
      };
    }
    if (this.#followers.size >= FOLLOWERS_MAX) {
      done({ ok: false, errorText: `ERR ${FOLLOWERS_MAX} clients follow the audit log already` });
      return () => undefined;
    }
    return this.#wait(query, done);
  }

  added(sequence: number): void {
    for (const follower of this.#followers) if (follower.after < sequence) follower.wake();
  }

  close(): void {
    for (const follower of this.#followers) follower.wake();
  }

  #wait(query: FollowQuery, done: Done): () => void {
    const leave = (): void => {
      cancel();
      this.#followers.delete(follower);
    };
    const answer = (): void => {
      leave();
      done({ ok: true, lines: this.#fromRing(query.after, query.count) });
    };
    const follower: Follower = { after: query.after, wake: answer };
    const cancel = this.#clock.after(query.timeoutMs, answer);
    this.#followers.add(follower);
    return leave;
  }

  #fromRing(after: number, count: number): Buffer[] {
    const entries = this.#ring.above(after, Math.min(count, PAGE_RECORDS_MAX));
    return pageOf(entries.map(({ line }) => line));
  }
}

/** Returns the leading lines that fit in one reply, including the first even if it is too large. */
function pageOf(lines: readonly Buffer[]): Buffer[] {
  let bytes = 0;
  const end = lines.findIndex((line, at) => (bytes += line.length) > PAGE_BYTES_MAX && at > 0);
  return lines.slice(0, end < 0 ? lines.length : end);
}
