import { randomBytes } from "node:crypto";
import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { PeerError } from "../../../src/cluster/transport/errors.ts";
import { CutFrame, FRAGMENT_HEAD_BYTES } from "../../../src/cluster/transport/codec/fragment.ts";
import {
  FRAGMENT_BYTES,
  FrameKind,
  HEADER_BYTES,
} from "../../../src/cluster/transport/codec/frame.ts";
import { FrameDecoder } from "../../../src/cluster/transport/codec/frame-decoder.ts";
import { FrameWriter } from "../../../src/cluster/transport/codec/frame-writer.ts";
import {
  payloadBodyBytes,
  writePayload,
} from "../../../src/cluster/transport/codec/payload-codec.ts";

const TOTAL_BYTES_MAX = 4 * 1024 * 1024;
const PIECE_BYTES = FRAGMENT_BYTES - FRAGMENT_HEAD_BYTES;

interface Decoded {
  readonly kind: number;
  readonly senderTimeMs: number;
  readonly body: Buffer;
}

/** Builds a frame of type `forward` that is `frameBytes` long. */
function frameOf(frameBytes: number, batch: Buffer = randomBytes(frameBytes - HEADER_BYTES)) {
  const writer = new FrameWriter();
  const payload = { kind: "forward", batch } as const;
  writePayload(writer, payload, 1000, payloadBodyBytes(payload));
  return { parts: writer.take(), batch };
}

/** Splits a frame into the fragments that are sent over the link. Fragment n carries the timestamp 2000 + n. */
function fragmentsOf(frameBytes: number, batch?: Buffer): { pieces: Buffer[]; batch: Buffer } {
  const frame = frameOf(frameBytes, batch);
  const cut = new CutFrame(frame.parts, frameBytes);
  const pieces: Buffer[] = [];
  while (cut.remainingBytes > 0) pieces.push(Buffer.concat(cut.next(2000 + pieces.length)));
  return { pieces, batch: frame.batch };
}

function decoderInto(decoded: Decoded[], totalBytesMax = TOTAL_BYTES_MAX): FrameDecoder {
  const decoder = new FrameDecoder(FRAGMENT_BYTES, {
    onFrame({ kind, senderTimeMs }, buffer, start, end) {
      decoded.push({ kind, senderTimeMs, body: buffer.subarray(start, end) });
    },
  });
  if (totalBytesMax > 0) decoder.allowFragments(totalBytesMax);
  return decoder;
}

function decode(bytes: Buffer, chunkBytes = 16 * 1024): Decoded[] {
  const decoded: Decoded[] = [];
  const decoder = decoderInto(decoded);
  for (let at = 0; at < bytes.length; at += chunkBytes) {
    decoder.push(bytes.subarray(at, at + chunkBytes));
  }
  return decoded;
}

function problemOf(pieces: readonly Buffer[], totalBytesMax?: number): string {
  const decoder = decoderInto([], totalBytesMax);
  try {
    for (const piece of pieces) decoder.push(piece);
  } catch (error) {
    if (error instanceof PeerError) return `${error.code}: ${error.message}`;
    throw error;
  }
  return "none";
}

const small = Buffer.concat(frameOf(100).parts);

describe("a fragmented frame", () => {
  it.each([
    FRAGMENT_BYTES + 1,
    2 * PIECE_BYTES - 1,
    2 * PIECE_BYTES,
    2 * PIECE_BYTES + 1,
    1024 * 1024,
    TOTAL_BYTES_MAX,
  ])("of %i bytes survives a round trip in fragments of the allowed length", (frameBytes) => {
    const { pieces, batch } = fragmentsOf(frameBytes);
    expect(pieces).toHaveLength(Math.ceil(frameBytes / PIECE_BYTES));
    for (const piece of pieces) expect(piece.length).toBeLessThanOrEqual(FRAGMENT_BYTES);
    const [decoded, ...others] = decode(Buffer.concat(pieces));
    expect(others).toEqual([]);
    expect(decoded.kind).toBe(FrameKind.Forward);
    expect(decoded.body.equals(batch)).toBe(true);
  });

  it("is reassembled however the stream is split, with other frames between its fragments", async () => {
    const { pieces, batch } = fragmentsOf(2 * PIECE_BYTES + 5);
    const bytes = Buffer.concat([small, ...pieces.flatMap((piece) => [piece, small])]);
    await fc.assert(
      fc.property(
        fc.array(fc.nat({ max: bytes.length }), { maxLength: 30 }),
        fc.integer({ min: 1, max: 60 }),
        (places, aroundHeads) => {
          // Also split inside the fragment headers.
          const heads = [small.length, 2 * small.length + FRAGMENT_BYTES];
          const close = heads.map((head) => head + aroundHeads);
          const cuts = [...places, ...heads, ...close].toSorted((a, b) => a - b);
          const decoded: Decoded[] = [];
          const decoder = decoderInto(decoded);
          let start = 0;
          for (const cut of [...cuts, bytes.length]) {
            decoder.push(bytes.subarray(start, cut));
            start = cut;
          }
          const lengths = decoded.map(({ body }) => body.length);
          expect(lengths).toEqual([80, 80, 80, batch.length, 80]);
          expect(decoded[3].body.equals(batch)).toBe(true);
        },
      ),
      { numRuns: scaled(60) },
    );
  });

  it("is reassembled when a fragment's header arrives byte by byte", () => {
    const { pieces, batch } = fragmentsOf(PIECE_BYTES + 1000);
    const decoded: Decoded[] = [];
    const decoder = decoderInto(decoded);
    for (const piece of pieces) {
      for (let at = 0; at < FRAGMENT_HEAD_BYTES; at++) decoder.push(piece.subarray(at, at + 1));
      decoder.push(piece.subarray(FRAGMENT_HEAD_BYTES));
    }
    expect(decoded.map(({ body }) => body.equals(batch))).toEqual([true]);
  });

  it("carries the timestamp of its last fragment, because the frame may have waited a long time to be sent", () => {
    const { pieces } = fragmentsOf(3 * PIECE_BYTES);
    expect(decode(Buffer.concat(pieces)).map((each) => each.senderTimeMs)).toEqual([2002]);
  });

  it("is referenced, not copied, by the sender", () => {
    const batch = randomBytes(FRAGMENT_BYTES);
    const frameBytes = HEADER_BYTES + batch.length;
    const [, , data] = new CutFrame(frameOf(frameBytes, batch).parts, frameBytes).next(1);
    expect(data.buffer).toBe(batch.buffer);
  });

  it("is discarded if the decoder is stopped between two of its fragments", () => {
    const { pieces } = fragmentsOf(2 * PIECE_BYTES);
    const decoded: Decoded[] = [];
    const decoder = decoderInto(decoded);
    decoder.push(pieces[0]);
    decoder.stop();
    decoder.push(pieces[1]);
    expect(decoded).toEqual([]);
  });
});

describe("the decoder, given invalid fragments,", () => {
  const { pieces } = fragmentsOf(3 * PIECE_BYTES);
  const changed = (piece: Buffer, change: (copy: Buffer) => void): Buffer => {
    const copy = Buffer.from(piece);
    change(copy);
    return copy;
  };

  it("refuses a frame whose first fragment is missing", () => {
    expect(problemOf([pieces[1]])).toMatch(/^frameMalformed: .* begins at \d+ and not at 0/);
  });

  it("refuses a repeated first fragment", () => {
    expect(problemOf([pieces[0], pieces[0]])).toMatch(/^frameMalformed: .* begins at 0 and not at/);
  });

  it("refuses a frame in which a later fragment is skipped or repeated", () => {
    expect(problemOf([pieces[0], pieces[2]])).toMatch(/^frameMalformed: .* a piece begins at/);
    expect(problemOf([pieces[0], pieces[1], pieces[1]])).toMatch(/^frameMalformed: .* begins at/);
  });

  it("refuses a fragment that belongs to another frame", () => {
    const other = fragmentsOf(3 * PIECE_BYTES + 1).pieces[1];
    expect(problemOf([pieces[0], other])).toMatch(/^frameMalformed: .* not of the frame of/);
    const group = changed(pieces[1], (copy) => copy.writeUInt32LE(1, 8));
    expect(problemOf([pieces[0], group])).toMatch(/^frameMalformed: .* not of the frame of/);
  });

  it("refuses fragments that contain more bytes than their headers announce", () => {
    const total = 2 * PIECE_BYTES + 1;
    const longer = pieces.map((p) => changed(p, (copy) => copy.writeUInt32LE(total, HEADER_BYTES)));
    expect(problemOf(longer)).toMatch(/^frameMalformed: .* more than the \d+ bytes/);
  });

  it("refuses a fragment that is empty or shorter than a fragment header", () => {
    const empty = pieces[0].subarray(0, FRAGMENT_HEAD_BYTES);
    const emptied = changed(empty, (copy) => copy.writeUInt32LE(copy.length - 4, 0));
    expect(problemOf([emptied])).toMatch(/^frameMalformed: .* a piece is empty/);
    const short = changed(empty, (copy) => copy.writeUInt32LE(copy.length - 5, 0));
    expect(problemOf([short])).toMatch(/^frameMalformed: .* shorter than its head/);
  });

  it("refuses a frame that is short enough to be sent without fragmentation", () => {
    const total = changed(pieces[0], (copy) => copy.writeUInt32LE(FRAGMENT_BYTES, HEADER_BYTES));
    expect(problemOf([total])).toMatch(/^frameMalformed: .* though they could go whole/);
  });

  it("refuses a frame that exceeds the size limit as soon as the first fragment header arrives", () => {
    expect(problemOf([pieces[0].subarray(0, FRAGMENT_HEAD_BYTES)], 3 * PIECE_BYTES)).toBe("none");
    const head = pieces[0].subarray(0, FRAGMENT_HEAD_BYTES);
    expect(problemOf([head], 3 * PIECE_BYTES - 1)).toMatch(/^frameTooLarge: A frame of/);
  });

  it("refuses a reassembled frame that is itself a fragment, has an invalid timestamp, or has a different length or Raft group than its fragments announced", () => {
    const inner = (change: (copy: Buffer) => void): Buffer[] => [
      changed(pieces[0], (copy) => {
        change(copy.subarray(FRAGMENT_HEAD_BYTES));
      }),
      ...pieces.slice(1),
    ];
    expect(problemOf(inner(() => undefined))).toBe("none");
    const nested = inner((frame) => frame.writeUInt8(FrameKind.Fragment, 4));
    expect(problemOf(nested)).toMatch(/^frameMalformed: .* came in fragments/);
    for (const place of [0, 8]) {
      const wrong = inner((frame) => frame.writeUInt8(frame.readUInt8(place) ^ 1, place));
      expect(problemOf(wrong)).toMatch(/^frameMalformed: .* another length or group/);
    }
    const time = inner((frame) => frame.writeDoubleLE(Number.NaN, 12));
    expect(problemOf(time)).toMatch(/^frameMalformed: .* the sender's time/);
  });

  it("refuses any fragment that arrives before `allowFragments` has been called", () => {
    expect(problemOf(pieces, 0)).toMatch(/^outOfOrder: /);
  });

  it("refuses a frame that is too long for one fragment but was sent whole", () => {
    const whole = Buffer.concat(frameOf(FRAGMENT_BYTES + 1).parts);
    expect(problemOf([whole.subarray(0, HEADER_BYTES)])).toMatch(/^frameTooLarge: /);
    expect(problemOf([Buffer.concat(frameOf(FRAGMENT_BYTES).parts)])).toBe("none");
  });

  it("throws nothing but a PeerError, whichever header byte is changed", async () => {
    await fc.assert(
      fc.property(
        fc.nat({ max: 2 }),
        fc.nat({ max: FRAGMENT_HEAD_BYTES - 1 }),
        fc.integer({ min: 1, max: 255 }),
        (which, place, change) => {
          const corrupted = pieces.map((piece, at) =>
            at === which
              ? changed(piece, (copy) => copy.writeUInt8(copy.readUInt8(place) ^ change, place))
              : piece,
          );
          expect(problemOf(corrupted)).toMatch(/^(none|outOfOrder|frame\w+)/);
        },
      ),
      { numRuns: scaled(150) },
    );
  });
});
