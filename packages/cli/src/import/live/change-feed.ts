/**
 * One snapshot and the replication stream that follows it. The stream may arrive over several links, also from the
 * successor of its first primary.
 */
import type { SlotRanges } from "@ferrite/node/slots";
import { CliError } from "../../errors.ts";
import { RdbError } from "../../rdb/byte-source.ts";
import { StreamReader, type Unit } from "../replay/stream-reader.ts";
import type { Primary } from "../source/source-topology.ts";
import type { ReplicaLink } from "./replica-link.ts";
import { Spool, type SnapshotFile } from "./temporary-files.ts";

/** The precision with which the arrival time of a write is kept. */
const ARRIVAL_PRECISION_MS = 50;

export class ChangeFeed {
  /** The replication ID to which the offsets belong. */
  id: string;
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
