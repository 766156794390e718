/**
 * One snapshot and the replication stream that follows it. The stream may arrive over several links, also from the
 * successor of its first primary.
 */
import type { SlotRanges } from "@ferrite/node/slots";
import { CliError } from "../../errors.ts";
import { RdbError } from "../../rdb/byte-source.ts";
import { StreamReader, type Unit } from "../replay/stream-reader.ts";
import { inTurns } from "../../stop-signal.ts";
import type { Primary } from "../sessions.ts";
import type { ReplicaLink } from "./replica-link.ts";
import { randomBytes } from "node:crypto";
import { open, unlink, type FileHandle } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { RdbFile } from "../copy-file.ts";

/*
 * Buffers what the source sends, because it may be larger than memory and the source must not wait. Each file is
 * unlinked at once, so it is private and disappears however the process ends.
 */

const PIECE_BYTES = 256 * 1024;
/** A spool moves its bytes to a file when it holds more than this. */
export const SPOOL_MEMORY_BYTES_MAX: number = 8 * 1024 * 1024;

export interface SnapshotFile extends RdbFile {
  close(): Promise<void>;
}

/** `onBytes` receives the size of each piece. The caller must close the result. @throws CliError */
export async function receiveSnapshot(
  link: ReplicaLink,
  name: string,
  onBytes: (count: number) => void,
): Promise<SnapshotFile> {
  const handle = await openTemporary();
  let sizeBytes = 0;
  try {
    await link.receiveSnapshot(async (piece) => {
      await writeAt(handle, piece, sizeBytes);
      sizeBytes += piece.length;
      onBytes(piece.length);
    });
  } catch (error) {
    await handle.close();
    throw error;
  }
  async function* read(): AsyncGenerator<Buffer> {
    for (let at = 0; at < sizeBytes; at += PIECE_BYTES) yield await readAt(handle, at, sizeBytes);
  }
  return { name, sizeBytes, isKept: true, open: read, close: () => handle.close() };
}

/** A queue of bytes. The older ones are in a file, and the newer ones in memory. */
export class Spool {
  #pieces: Buffer[] = [];
  #piecesBytes = 0;
  #handle: FileHandle | null = null;
  #readAt = 0;
  #writeAt = 0;
  readonly #inTurn = inTurns();
  #isClosed = false;

  /** @throws CliError if the disk is full */
  write(piece: Buffer): Promise<void> {
    return this.#inTurn(async () => {
      if (this.#isClosed) return;
      this.#pieces.push(piece);
      this.#piecesBytes += piece.length;
      if (this.#piecesBytes <= SPOOL_MEMORY_BYTES_MAX) return;
      const bytes = this.#takePieces(Infinity);
      await writeAt((this.#handle ??= await openTemporary()), bytes, this.#writeAt);
      this.#writeAt += bytes.length;
    });
  }

  /** The next bytes, or none if the spool is empty. */
  read(): Promise<Buffer> {
    return this.#inTurn(async () => {
      if (this.#handle === null) return this.#takePieces(PIECE_BYTES);
      const bytes = await readAt(this.#handle, this.#readAt, this.#writeAt);
      this.#readAt += bytes.length;
      if (this.#readAt === this.#writeAt) await this.#closeFile();
      return bytes;
    });
  }

  close(): Promise<void> {
    this.#isClosed = true;
    return this.#inTurn(() => {
      this.#takePieces(Infinity);
      return this.#closeFile();
    });
  }

  async #closeFile(): Promise<void> {
    await this.#handle?.close();
    this.#handle = null;
    this.#readAt = this.#writeAt = 0;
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

async function openTemporary(): Promise<FileHandle> {
  const path = join(tmpdir(), `ferrite-import-${randomBytes(8).toString("hex")}`);
  const handle = await open(path, "wx+", 0o600).catch(explainFullDisk);
  await unlink(path);
  return handle;
}

async function writeAt(handle: FileHandle, bytes: Buffer, position: number): Promise<void> {
  for (let at = 0; at < bytes.length;) {
    const written = handle.write(bytes, at, bytes.length - at, position + at);
    at += (await written.catch(explainFullDisk)).bytesWritten;
  }
}

async function readAt(handle: FileHandle, position: number, end: number): Promise<Buffer> {
  const bytes = Buffer.allocUnsafe(Math.min(PIECE_BYTES, end - position));
  const { bytesRead } = await handle.read(bytes, 0, bytes.length, position);
  if (bytesRead === bytes.length) return bytes;
  throw new CliError("damaged", `a temporary file in ${tmpdir()} has lost data`);
}

function explainFullDisk(error: unknown): never {
  const { code } = error as NodeJS.ErrnoException;
  if (code !== "ENOSPC" && code !== "EDQUOT") throw error;
  const fix = "set TMPDIR to a folder with more free space than the source uses memory";
  const text = `there is not enough space in ${tmpdir()} for the source's data: ${fix}`;
  throw new CliError("refused", text, { cause: error });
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
  readonly #spool = new Spool();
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
        await this.#spool.write(piece);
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

  async retire(): Promise<void> {
    this.unlink();
    this.isRetired = true;
    const { snapshot } = this;
    this.snapshot = null;
    await Promise.all([this.#spool.close(), snapshot?.close()]);
  }

  /** Passes the next units to `handle`. Returns false if nothing has arrived. @throws CliError */
  async consume(handle: (units: readonly Unit[]) => Promise<void>): Promise<boolean> {
    const piece = await this.#spool.read();
    if (piece.length === 0) return false;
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
