import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import {
  type LinkPayload,
  payloadBodyBytes,
  readPayload,
  writePayload,
} from "../../../src/cluster/transport/codec/payload-codec.ts";
import { PeerError } from "../../../src/cluster/transport/errors.ts";
import { FrameKind, GROUP_ID, HEADER_BYTES } from "../../../src/cluster/transport/codec/frame.ts";
import { FrameDecoder } from "../../../src/cluster/transport/codec/frame-decoder.ts";
import { FrameReader } from "../../../src/cluster/transport/codec/frame-reader.ts";
import { COPY_BYTES_MAX, FrameWriter } from "../../../src/cluster/transport/codec/frame-writer.ts";
import { CONFIGURATION_IDS_MAX } from "../../../src/cluster/transport/codec/snapshot-codec.ts";
import { FROM, TO, anyPayload } from "./arbitrary-payload.ts";

/** The acceptable outcomes of decoding arbitrary bytes: no exception, or a PeerError with one of these codes. */
const ANY_OUTCOME =
  /^(nothing thrown|frameTooLarge|frameMalformed|frameUnknownKind|wrongGroup|outOfOrder)$/;
const ENDS = { from: FROM, to: TO };

interface Decoded {
  readonly payload: LinkPayload;
  readonly senderTimeMs: number;
}

function encode(payloads: readonly LinkPayload[], writer = new FrameWriter()): Buffer {
  payloads.forEach((payload, i) => {
    writePayload(writer, payload, 1000.5 + i, payloadBodyBytes(payload));
  });
  const announced = writer.pendingBytes;
  const bytes = Buffer.concat(writer.take());
  expect(bytes.length).toBe(announced);
  return bytes;
}

function decoderInto(
  decoded: Decoded[],
  frameBytesMax = 1 << 20,
  isLent: (buffer: Buffer) => boolean = () => false,
): FrameDecoder {
  const reader = new FrameReader();
  return new FrameDecoder(frameBytesMax, {
    onFrame(header, buffer, start, end) {
      if (header.group !== GROUP_ID) {
        throw new PeerError("wrongGroup", `group ${header.group}`);
      }
      reader.open(buffer, start, end, isLent(buffer));
      const payload = readPayload(header.kind, reader, ENDS);
      decoded.push({ payload, senderTimeMs: header.senderTimeMs });
    },
  });
}

function decode(bytes: Buffer, cuts: readonly number[] = []): Decoded[] {
  const decoded: Decoded[] = [];
  let chunk = bytes;
  const decoder = decoderInto(decoded, undefined, (buffer) => buffer === chunk);
  let start = 0;
  for (const cut of [...cuts, bytes.length]) {
    chunk = Buffer.from(bytes.subarray(start, cut));
    decoder.push(chunk);
    // Overwrite the chunk, as the next socket read would, to show that decoded frames do not refer to it.
    chunk.fill(0xee);
    start = cut;
  }
  return decoded;
}

function codeOf(run: () => unknown): string {
  try {
    run();
  } catch (error) {
    if (error instanceof PeerError) {
      return error.code;
    }
    throw error;
  }
  return "nothing thrown";
}

const timeoutNow: LinkPayload = {
  kind: "raft",
  message: { kind: "timeoutNow", ...ENDS, term: 5 },
};

describe("frames", () => {
  it("survive a round trip, however the stream is split", async () => {
    await fc.assert(
      fc.property(
        fc.array(anyPayload, { minLength: 1, maxLength: 5 }),
        fc.array(fc.nat(), { maxLength: 8 }),
        (payloads, positions) => {
          const bytes = encode(payloads);
          const cuts = positions
            .map((position) => position % (bytes.length + 1))
            .toSorted((a, b) => a - b);
          const decoded = decode(bytes, cuts);
          expect(decoded.map((each) => each.payload)).toEqual(payloads);
          expect(decoded.map((each) => each.senderTimeMs)).toEqual(
            payloads.map((_, i) => 1000.5 + i),
          );
        },
      ),
      { numRuns: scaled(300) },
    );
  });

  it("are decoded when they arrive byte by byte", async () => {
    const payloads = await fc.sample(anyPayload, { numRuns: scaled(20), seed: 1 });
    const bytes = encode(payloads);
    const cuts = Array.from({ length: bytes.length - 1 }, (_, i) => i + 1);
    expect(decode(bytes, cuts).map((each) => each.payload)).toEqual(payloads);
  });

  it("S32: take their sender and receiver from the link, not from the message", () => {
    const lie: LinkPayload = {
      kind: "raft",
      message: { kind: "timeoutNow", from: TO, to: FROM, term: 5 },
    };
    expect(decode(encode([lie]))[0]?.payload).toEqual(timeoutNow);
  });

  it("are decoded into views of the received buffer, without a copy", () => {
    const batch = Buffer.alloc(100, 7);
    const bytes = encode([{ kind: "forward", batch }]);
    const decoded: Decoded[] = [];
    decoderInto(decoded).push(bytes);
    const payload = decoded[0]?.payload;
    expect(payload?.kind === "forward" && payload.batch.buffer === bytes.buffer).toBe(true);
  });

  it("reference large data without a copy when they are written, and later writes do not change the buffers that the writer has already returned", () => {
    const writer = new FrameWriter();
    const large = Buffer.alloc(COPY_BYTES_MAX + 1, 9);
    const write = (payload: LinkPayload): void => {
      writePayload(writer, payload, 1, payloadBodyBytes(payload));
    };
    write(timeoutNow);
    write({ kind: "forward", batch: large });
    write(timeoutNow);
    const first = writer.take();
    expect(first).toHaveLength(3);
    expect(first[1]).toBe(large);
    const before = Buffer.concat(first);
    for (let i = 0; i < 5000; i++) {
      write({ kind: "copiesAnswer", requestId: i, count: i });
    }
    writer.take();
    expect(Buffer.concat(first).equals(before)).toBe(true);
  });

  it("of random bytes either cause a PeerError or are decoded without an exception", async () => {
    await fc.assert(
      fc.property(fc.uint8Array({ minLength: 1, maxLength: 200 }), (array) => {
        const code = codeOf(() => decode(Buffer.from(array)));
        expect(code).toMatch(ANY_OUTCOME);
      }),
      { numRuns: scaled(500) },
    );
  });

  it("with one byte changed or removed cause no exception other than a PeerError", async () => {
    const [payload] = await fc.sample(
      anyPayload.filter((p) => p.kind === "raft" && p.message.kind === "append"),
      {
        numRuns: 1,
        seed: 3,
      },
    );
    const bytes = encode([payload, timeoutNow]);
    await fc.assert(
      fc.property(
        fc.nat({ max: bytes.length - 1 }),
        fc.integer({ min: 1, max: 255 }),
        (position, change) => {
          const corrupted = Buffer.from(bytes);
          corrupted.writeUInt8(corrupted.readUInt8(position) ^ change, position);
          expect(codeOf(() => decode(corrupted))).toMatch(ANY_OUTCOME);
          const cut = Buffer.concat([bytes.subarray(0, position), bytes.subarray(position + 1)]);
          expect(codeOf(() => decode(cut))).toMatch(ANY_OUTCOME);
        },
      ),
      { numRuns: scaled(500) },
    );
  });
});

describe("frames are refused", () => {
  function header(changes: (frame: Buffer) => void): Buffer {
    const frame = encode([timeoutNow]);
    changes(frame);
    return frame;
  }

  it("as soon as a length field above the limit has arrived", () => {
    const decoded: Decoded[] = [];
    const frame = encode([{ kind: "forward", batch: Buffer.alloc(80) }]);
    decoderInto(decoded, 100).push(frame);
    expect(decoded).toHaveLength(1);
    expect(codeOf(() => decoderInto(decoded, 99).push(frame.subarray(0, 4)))).toBe("frameTooLarge");
    const trickle = decoderInto(decoded, 99);
    trickle.push(frame.subarray(0, 3));
    expect(codeOf(() => trickle.push(frame.subarray(3, 4)))).toBe("frameTooLarge");
  });

  it.each([
    [
      "a length shorter than a header",
      (f: Buffer) => f.writeUInt32LE(HEADER_BYTES - 5, 0),
      "frameMalformed",
    ],
    ["non-zero reserved bytes", (f: Buffer) => f.writeUInt8(1, 6), "frameMalformed"],
    ["a time that is NaN", (f: Buffer) => f.writeDoubleLE(Number.NaN, 12), "frameMalformed"],
    ["an unknown kind", (f: Buffer) => f.writeUInt8(250, 4), "frameUnknownKind"],
    [
      "an unused kind in Raft's range",
      (f: Buffer) => f.writeUInt8(FrameKind.ReadIndexResponse + 1, 4),
      "frameUnknownKind",
    ],
    ["a negative term", (f: Buffer) => f.writeDoubleLE(-1, HEADER_BYTES), "frameMalformed"],
    ["a fractional term", (f: Buffer) => f.writeDoubleLE(1.5, HEADER_BYTES), "frameMalformed"],
    [
      "a term beyond the safe integers",
      (f: Buffer) => f.writeDoubleLE(2 ** 53, HEADER_BYTES),
      "frameMalformed",
    ],
    [
      "a body of another kind's length",
      (f: Buffer) => f.writeUInt8(FrameKind.Heartbeat, 4),
      "frameMalformed",
    ],
  ])("for %s", (_what, change, code) => {
    expect(codeOf(() => decode(header(change)))).toBe(code);
  });

  it("for trailing bytes", () => {
    const frame = Buffer.concat([encode([timeoutNow]), Buffer.of(0)]);
    frame.writeUInt32LE(frame.length - 4, 0);
    expect(codeOf(() => decode(frame))).toBe("frameMalformed");
  });

  it("for an entry count that cannot fit into the frame", () => {
    const append: LinkPayload = {
      kind: "raft",
      message: {
        kind: "append",
        ...ENDS,
        term: 1,
        previousIndex: 0,
        previousTerm: 0,
        entries: [],
        commit: 0,
      },
    };
    const frame = encode([append]);
    frame.writeUInt32LE(0xffff_ffff, HEADER_BYTES + 32);
    expect(codeOf(() => decode(frame))).toBe("frameMalformed");
  });

  it("after the decoder is stopped", () => {
    const decoded: Decoded[] = [];
    const decoder = decoderInto(decoded);
    decoder.stop();
    decoder.push(encode([timeoutNow]));
    expect(decoded).toEqual([]);
  });
});

describe("messages that the format cannot express", () => {
  it("are refused before a byte is written if their log entries do not directly follow the previous index", () => {
    const entries = [{ index: 9, term: 1, kind: 0 as const, data: Buffer.alloc(0) }];
    const message = {
      kind: "append" as const,
      ...ENDS,
      term: 1,
      previousIndex: 7,
      previousTerm: 1,
      entries,
      commit: 0,
    };
    expect(codeOf(() => payloadBodyBytes({ kind: "raft", message }))).toBe("notEncodable");
  });

  it("are refused before a byte is written if they contain too many node IDs, or an ID that is not a lower-case UUID", () => {
    const chunk = (voters: string[]): LinkPayload => ({
      kind: "raft",
      message: {
        kind: "snapshotChunk",
        ...ENDS,
        term: 1,
        meta: {
          index: 1,
          term: 1,
          sizeBytes: 0,
          configuration: { voters, votersOutgoing: [], learners: [], learnersNext: [] },
        },
        offsetBytes: 0,
        lengthBytes: 0,
        done: true,
        data: Buffer.alloc(0),
      },
    });
    expect(codeOf(() => payloadBodyBytes(chunk(["n1"])))).toBe("notEncodable");
    expect(codeOf(() => payloadBodyBytes(chunk([FROM.toUpperCase()])))).toBe("notEncodable");
    const most = Array.from({ length: CONFIGURATION_IDS_MAX }, () => FROM);
    expect(decode(encode([chunk(most)]))[0]?.payload).toEqual(chunk(most));
    expect(codeOf(() => payloadBodyBytes(chunk([...most, FROM])))).toBe("notEncodable");
  });
});
