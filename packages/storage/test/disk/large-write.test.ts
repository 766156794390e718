import { expect, it } from "vitest";
import {
  joinedBytesKept,
  PieceJoiner,
  piecesOf,
  putPiece,
  prepareWrite,
  putWrite,
} from "../../src/disk/writer/write-codec.ts";
import { entries, hardState } from "./log-fixtures.ts";

it("a large write that is split into pieces of any size is reassembled, and returned only with the last piece", () => {
  const joiner = new PieceJoiner();
  for (let pieceBytesMax = 9; pieceBytesMax < 300; pieceBytesMax += 1) {
    const write = prepareWrite({
      hardState: pieceBytesMax % 2 === 0 ? hardState(3) : null,
      entries: [...entries(1, 2, 1, 40), ...entries(3, 1, 2, 0), ...entries(4, 1, 2, 70)],
    });
    const whole = Buffer.alloc(write.sizeBytes);
    putWrite(write, whole, 0);
    const taken = piecesOf(write, pieceBytesMax).map((piece) => {
      expect(piece.sizeBytes).toBeLessThanOrEqual(pieceBytesMax);
      const bytes = new Uint8Array(new SharedArrayBuffer(piece.sizeBytes + 1));
      putPiece(piece, bytes, 1);
      return joiner.take(bytes.subarray(1));
    });
    expect(taken.pop()).toEqual(whole);
    expect(taken.filter((bytes) => bytes !== null)).toEqual([]);
  }
});

it("PieceJoiner reuses its buffer for writes of up to joinedBytesKept bytes", () => {
  const joiner = new PieceJoiner();
  const join = (sizeBytes: number): ArrayBufferLike => {
    const piece = new Uint8Array(8 + sizeBytes);
    putPiece({ wholeBytes: sizeBytes, parts: [], sizeBytes: piece.length }, piece, 0);
    return joiner.take(piece)!.buffer;
  };
  const kept = join(joinedBytesKept);
  expect([joinedBytesKept + 1, 100].map((bytes) => join(bytes) === kept)).toEqual([false, true]);
});
