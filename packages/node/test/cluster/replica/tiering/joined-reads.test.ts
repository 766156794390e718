import { crc32 } from "node:zlib";
import { describe, expect, it } from "vitest";
import {
  GAP_BYTES_MAX,
  JOINED_BYTES_MAX,
  JoinedReads,
} from "../../../../src/cluster/replica/tiering/joined-reads.ts";

const VALUE_BYTES = 1024;
const SEGMENT = Buffer.from(Array.from({ length: 2 * JOINED_BYTES_MAX }, (_, at) => at % 251));
const valueAt = (offset: number): Buffer => SEGMENT.subarray(offset, offset + VALUE_BYTES);

/** Reads the values at these offsets and checks their bytes. Returns a description of each read that reached the disk. */
function readsFor(offsets: number[], file: Buffer | Error = SEGMENT): string[] {
  const seen: string[] = [];
  const reads = new JoinedReads({
    read: ({ offsetBytes }, done) => {
      seen.push(`value ${offsetBytes}`);
      done(null, valueAt(offsetBytes));
    },
    readRange: ({ offsetBytes, lengthBytes }, done) => {
      seen.push(`range ${offsetBytes}+${lengthBytes}`);
      if (file instanceof Error) done(file, Buffer.alloc(0));
      else done(null, file.subarray(offsetBytes, offsetBytes + lengthBytes));
    },
  });
  const segment = { id: 1, sizeBytes: SEGMENT.length, checksum: 0 };
  const areRight = offsets.map(() => false);
  for (const [at, offsetBytes] of offsets.entries()) {
    const checksum = crc32(valueAt(offsetBytes));
    const place = { segment, segmentId: 1, offsetBytes, lengthBytes: VALUE_BYTES, checksum };
    reads.add(place, (_error, bytes) => (areRight[at] = valueAt(offsetBytes).equals(bytes!)));
  }
  reads.start();
  expect(areRight).not.toContain(false);
  return seen;
}

describe("reads of values that are adjacent on disk", () => {
  it("are merged into one disk read, in whichever order they were requested, if the gap between them is at most GAP_BYTES_MAX", () => {
    const near = VALUE_BYTES + GAP_BYTES_MAX;
    expect(readsFor([near, 2 * near + 1, 0])).toEqual([
      `range 0+${near + VALUE_BYTES}`,
      `value ${2 * near + 1}`,
    ]);
  });

  it("are merged into disk reads of at most JOINED_BYTES_MAX", () => {
    const length = JOINED_BYTES_MAX / VALUE_BYTES + 1;
    expect(readsFor(Array.from({ length }, (_, at) => at * VALUE_BYTES))).toEqual([
      `range 0+${JOINED_BYTES_MAX}`,
      `value ${JOINED_BYTES_MAX}`,
    ]);
  });

  it("fall back to a separate read for a corrupt value, and for every value after a read error", () => {
    const corrupt = Buffer.from(SEGMENT);
    corrupt[1500] ^= 1;
    expect(readsFor([0, 1024], corrupt)).toEqual(["range 0+2048", "value 1024"]);
    expect(readsFor([0, 1024], new Error("EIO"))).toEqual([
      "range 0+2048",
      "value 0",
      "value 1024",
    ]);
  });
});
