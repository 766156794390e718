/** Taking and reading snapshots in tests. */
import { crc32 } from "node:zlib";
import type { ColdPlace, ColdSegment, ColdValues } from "../../src/keyspace/cold/cold-segments.ts";
import type { KeyspaceSnapshot, SnapshotBytes } from "../../src/keyspace/entries/ports.ts";
import { Keyspace } from "../../src/keyspace/keyspace.ts";

/** Collects the bytes of all steps of a snapshot. */
export class CollectedBytes implements SnapshotBytes {
  readonly #pieces: Buffer[] = [];
  /** Counted from the start of the current slice, as the interface requires. */
  length = 0;

  append(buffer: Uint8Array, start: number, end: number): void {
    this.#pieces.push(Buffer.from(buffer.subarray(start, end)));
    this.length += end - start;
  }

  beginSlice(): void {
    this.length = 0;
  }

  bytes(): Buffer {
    return Buffer.concat(this.#pieces);
  }
}

/** Keeps sealed segments, also for keyspaces that are restored from a snapshot. It fails if a value was modified. */
export class CheckedValues implements ColdValues {
  readonly #bytes = new Map<number, Buffer>();

  sealed({ id }: ColdSegment, bytes: Buffer): void {
    this.#bytes.set(id, bytes);
  }

  read({ segment, offsetBytes, lengthBytes, checksum }: ColdPlace): Buffer {
    const value = this.#bytes.get(segment.id)!.subarray(offsetBytes, offsetBytes + lengthBytes);
    if (crc32(value) !== checksum) throw new Error("a cold value does not match its checksum");
    return value;
  }
}

/** Runs the snapshot to its end, in slices of the given size. */
export function finish(
  snapshot: KeyspaceSnapshot,
  out: CollectedBytes,
  budget: { slots: number; bytes: number } = { slots: 500, bytes: 65_536 },
): Buffer {
  for (;;) {
    out.beginSlice();
    if (snapshot.step(out, budget)) {
      return out.bytes();
    }
  }
}

export function snapshotOf(keyspace: Keyspace): Buffer {
  return finish(keyspace.beginSnapshot(), new CollectedBytes());
}

/** Restores from chunks whose lengths cycle through `pieceBytes`. */
export function restored(bytes: Buffer, pieceBytes: readonly number[] = [65_536]): Keyspace {
  const keyspace = new Keyspace({ hashSeed: 7 });
  const restore = keyspace.restore();
  let at = 0;
  for (let piece = 0; at < bytes.length; piece += 1) {
    const length = pieceBytes[piece % pieceBytes.length];
    restore.write(bytes.subarray(at, at + length));
    at += length;
  }
  restore.end();
  return keyspace;
}
