/**
 * One snapshot and the replication stream that follows it. The stream may arrive over several links, also from the
 * successor of its first primary. Both are buffered in temporary files, because the source must not wait.
 */
import { tmpdir } from "node:os";
import { setImmediate } from "node:timers/promises";
import { Spool } from "@ferrite/node/backup";
import type { SlotRanges } from "@ferrite/node/slots";
import { CliError } from "../../errors.ts";
import { RdbError } from "../../rdb/byte-source.ts";
import type { RdbFile } from "../copy-file.ts";
import { PIECE_BYTES } from "../keys.ts";
import { StreamReader, type Unit } from "../replay/stream-reader.ts";
import type { Primary } from "../sessions.ts";
import type { ReplicaLink } from "./replica-link.ts";

/** A queue moves its bytes to a file when it holds more than this. */
export const QUEUE_MEMORY_BYTES_MAX: number = 8 * 1024 * 1024;

export type SnapshotFile = RdbFile & Disposable;

/** `onBytes` receives the size of each piece. The caller must dispose of the result. @throws CliError, BackupError */
export async function receiveSnapshot(
  link: ReplicaLink,
  name: string,
  onBytes: (count: number) => void,
): Promise<SnapshotFile> {
  using untilReceived = new DisposableStack();
  const spool = untilReceived.use(new Spool(tmpdir()));
  for await (const piece of link.snapshotPieces()) {
    spool.append(piece);
    onBytes(piece.length);
  }
  const { sizeBytes } = spool;
  async function* open(): AsyncGenerator<Buffer> {
    for (let at = 0; at < sizeBytes; at += PIECE_BYTES) {
      // The links must be served while a large snapshot is checked.
      await setImmediate();
      yield spool.readAt(at, PIECE_BYTES);
    }
  }
  return Object.assign(untilReceived.move(), { name, sizeBytes, isKept: true, open });
}

/** The older bytes are in a file, and the newer ones in memory. */
export class ByteQueue {
  #pieces: Buffer[] = [];
  #piecesBytes = 0;
  #file = new Spool(tmpdir());
  #readAt = 0;

  /** @throws BackupError if the disk is full */
  write(piece: Buffer): void {
    this.#pieces.push(piece);
    this.#piecesBytes += piece.length;
    if (this.#piecesBytes > QUEUE_MEMORY_BYTES_MAX) this.#file.append(this.#takePieces(Infinity));
  }

  /** The next bytes, or none if the queue is empty. */
  read(): Buffer {
    if (this.#file.sizeBytes === 0) return this.#takePieces(PIECE_BYTES);
    const bytes = this.#file.readAt(this.#readAt, PIECE_BYTES);
    this.#readAt += bytes.length;
    if (this.#readAt === this.#file.sizeBytes) this.dropFile();
    return bytes;
  }

  dropFile(): void {
    this.#file[Symbol.dispose]();
    this.#file = new Spool(tmpdir());
    this.#readAt = 0;
  }

  #takePieces(bytesWanted: number): Buffer {
    let count = 0;
    let bytes = 0;
    while (count < this.#pieces.length && bytes < bytesWanted)
      bytes += this.#pieces[count++].length;
    this.#piecesBytes -= bytes;
    return Buffer.concat(this.#pieces.splice(0, count));
  }
}

/** The precision with which the arrival time of a write is kept. */
const ARRIVAL_PRECISION_MS = 50;

export class ChangeFeed {
  /** The replication ID to which the offsets belong. */
  id: string;
  /** Whether the source is another Ferrite. */
  readonly isFerrite: boolean;
  /** The primary as of the latest check. */
  primary: Primary;
  /** Null once the consumer has taken it. */
  snapshot: SnapshotFile | null;
  /** Whether the snapshot is in the cluster. */
  isLoaded = false;
  /** Whether the cluster may have keys of an earlier feed that the snapshot lacks. */
  readonly isSuccessor: boolean;
  /** Whether another feed has replaced this one, or the import has ended. */
  isRetired = false;
  receivedOffset: number;
  /** All writes up to this offset have been handled. */
  offset: number;
  /** The offset after the latest write that has been handled. The consumer sets it. */
  lastWriteOffset: number;
  /** Like `offset`, but it includes the bytes of an unfinished command. */
  #handledOffset: number;
  readonly #queue = new ByteQueue();
  readonly #reader: StreamReader;
  /** When the bytes from each offset on arrived, in Unix milliseconds. */
  readonly #arrivals: { readonly offset: number; readonly atMs: number }[] = [];
  #link: ReplicaLink | null = null;

  /** `link` has delivered the snapshot. */
  constructor(link: ReplicaLink, primary: Primary, snapshot: SnapshotFile, isSuccessor: boolean) {
    this.id = link.id;
    this.isFerrite = link.isFerrite;
    this.primary = primary;
    this.snapshot = snapshot;
    this.isSuccessor = isSuccessor;
    this.receivedOffset = this.offset = this.lastWriteOffset = this.#handledOffset = link.offset;
    this.#reader = new StreamReader(link.offset);
  }

  get slots(): SlotRanges {
    return this.primary.slots;
  }

  get isLinked(): boolean {
    return this.#link !== null;
  }

  /** Whether everything that has arrived has been handled. */
  get isDrained(): boolean {
    return this.isLoaded && this.#handledOffset === this.receivedOffset;
  }

  /** Receives from `link` until `unlink` is called. @throws CliError, which is "unreachable" if the link broke */
  async receive(link: ReplicaLink, onBytes: () => void): Promise<void> {
    this.#link = link;
    this.id = link.id;
    try {
      for (;;) {
        const piece = await link.nextPiece();
        if (this.#link !== link) return;
        const atMs = Date.now();
        if (atMs - (this.#arrivals.at(-1)?.atMs ?? 0) > ARRIVAL_PRECISION_MS) {
          this.#arrivals.push({ offset: this.receivedOffset, atMs });
        }
        this.receivedOffset += piece.length;
        if (this.primary.id !== undefined) link.acknowledgeSlotMove(piece, this.receivedOffset);
        this.#queue.write(piece);
        onBytes();
      }
    } catch (error) {
      if (this.#link !== link) return;
      this.unlink();
      throw error;
    }
  }

  /** Sets the database in which the stream begins. */
  select(database: number): void {
    this.#reader.database = database;
  }

  unlink(): void {
    this.#link?.close();
    this.#link = null;
  }

  retire(): void {
    this.unlink();
    this.isRetired = true;
    this.snapshot?.[Symbol.dispose]();
    this.snapshot = null;
    this.#queue.dropFile();
  }

  /** Passes the next units to `handle`. Returns false if nothing has arrived. @throws CliError */
  async consume(handle: (units: readonly Unit[]) => Promise<void>): Promise<boolean> {
    const piece = this.#queue.read();
    if (piece.length === 0 || this.isRetired) return false;
    await handle(this.#unitsOf(piece));
    this.offset = this.#reader.offset;
    this.#handledOffset += piece.length;
    this.arrivalMs(this.offset);
    return true;
  }

  /** When the byte before `offset` arrived. It forgets the times of earlier bytes. */
  arrivalMs(offset: number): number {
    const arrivals = this.#arrivals;
    while (arrivals.length > 1 && arrivals[1].offset < offset) arrivals.shift();
    return arrivals[0].atMs;
  }

  #unitsOf(piece: Buffer): readonly Unit[] {
    try {
      return this.#reader.read(piece);
    } catch (error) {
      if (!(error instanceof RdbError)) throw error;
      // The code is not "unreachable", because a reconnect would receive the same data.
      const text = "the data received from the source is not a replication stream";
      throw new CliError("refused", text, { cause: error });
    }
  }
}
