/**
 * Finds the values of imperfect segments by reading a snapshot again. Pages hold no key, so the collections are
 * loaded if such a segment has pages.
 */
import {
  DATABASES,
  Keyspace,
  KeyspaceSnapshotReader,
  readStub,
  type ColdSegment,
} from "@ferrite/storage";
import {
  SnapshotHeaderReader,
  type StateHeader,
} from "../../engine/state-machine/snapshot-format.ts";
import { keyAt, partsBySegment, type LostKey, type ValuePlace } from "../export/segment-reading.ts";

/** One pass collects the stubs of this many segments. It trades passes against memory when many segments are corrupt. */
const SEGMENTS_PER_PASS = 8;

export interface KeyStub extends LostKey, ValuePlace {}

export class SnapshotStubs {
  readonly #segments: readonly ColdSegment[];
  readonly #readSnapshot: () => AsyncIterable<Buffer>;
  #bySegment = new Map<number, KeyStub[]>();

  constructor(segments: readonly ColdSegment[], readSnapshot: () => AsyncIterable<Buffer>) {
    this.#segments = segments;
    this.#readSnapshot = readSnapshot;
  }

  /** The stubs that name the segment, without those of flushed keys. @throws ReplicaError, KeyspaceError */
  async of({ id }: ColdSegment): Promise<readonly KeyStub[]> {
    if (!this.#bySegment.has(id)) await this.#collectFrom(id);
    return this.#bySegment.get(id)!;
  }

  async #collectFrom(firstId: number): Promise<void> {
    const segments = this.#segments.filter(({ id }) => id >= firstId).slice(0, SEGMENTS_PER_PASS);
    this.#bySegment = new Map(segments.map(({ id }) => [id, []]));
    let hasPages = false as boolean;
    const records = new KeyspaceSnapshotReader({
      onStart: () => undefined,
      onEnd: () => undefined,
      isKnownType: () => true,
      onRecord: ({ isCold, isPage, database, buffer, keyStart, keyEnd }) => {
        if (!isCold || database >= DATABASES) return true;
        const stub = readStub(buffer, keyEnd);
        const stubs = this.#bySegment.get(stub.segmentId);
        if (isPage) hasPages ||= stubs !== undefined;
        else
          stubs?.push({ ...stub, database, name: Buffer.from(buffer.subarray(keyStart, keyEnd)) });
        return true;
      },
    });
    await this.#read(records, () => undefined);
    if (hasPages) await this.#collectPages();
  }

  async #collectPages(): Promise<void> {
    const keyspace = new Keyspace({ hashSeed: 0 });
    // The check of the snapshot reports invalid values.
    const records = keyspace.restore({ takeString: () => undefined, onInvalid: () => undefined });
    await this.#read(records, ({ hashSeed = 0, cold }) => {
      keyspace.hashSeed = hashSeed;
      keyspace.cold.segments.restore(cold ?? null);
    });
    for (const [id, parts] of partsBySegment(keyspace, this.#bySegment.keys())) {
      for (const { ref, place, pageId } of parts) {
        if (pageId !== 0) this.#bySegment.get(id)!.push({ ...place, ...keyAt(keyspace, ref) });
      }
    }
  }

  async #read(
    records: { write(bytes: Buffer): void; end(): void },
    onHeader: (header: StateHeader) => void,
  ): Promise<void> {
    let head: SnapshotHeaderReader | null = new SnapshotHeaderReader();
    for await (const piece of this.#readSnapshot()) {
      if (head === null) {
        records.write(piece);
        continue;
      }
      const read = head.write(piece);
      if (!read) continue;
      head = null;
      onHeader(read.header);
      records.write(read.rest);
    }
    records.end();
  }
}
