/** Finds the values of imperfect segments by reading a snapshot again, without loading it. */
import { DATABASES, KeyspaceSnapshotReader, readStub, type ColdSegment } from "@ferrite/storage";
import { SnapshotHeaderReader } from "../../engine/state-machine/snapshot-format.ts";
import type { LostKey, ValuePlace } from "../export/segment-reading.ts";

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
    const records = new KeyspaceSnapshotReader({
      onStart: () => undefined,
      onEnd: () => undefined,
      isKnownType: () => true,
      onRecord: ({ isCold, database, buffer, keyStart, keyEnd }) => {
        if (!isCold || database >= DATABASES) return true;
        const stub = readStub(buffer, keyEnd);
        this.#bySegment
          .get(stub.segmentId)
          ?.push({ ...stub, database, name: Buffer.from(buffer.subarray(keyStart, keyEnd)) });
        return true;
      },
    });
    let head: SnapshotHeaderReader | null = new SnapshotHeaderReader();
    for await (const piece of this.#readSnapshot()) {
      const rest: Buffer | undefined = head === null ? piece : head.write(piece)?.rest;
      if (rest === undefined) continue;
      head = null;
      records.write(rest);
    }
    records.end();
  }
}
