/**
 * Decodes mutated peer frames in this process. The decoder returns a message, waits for more bytes or throws a PeerError. Every decoded
 * message must survive encoding and decoding unchanged, so no input yields a message that the format cannot represent.
 */
import * as fc from "fast-check";
import { beforeAll, describe, expect, test } from "vitest";
import {
  anyPayload,
  FROM,
  TO,
} from "../../packages/node/test/cluster/transport/arbitrary-payload.ts";
import { PeerError } from "../../packages/node/src/cluster/transport/errors.ts";
import { GROUP_ID } from "../../packages/node/src/cluster/transport/codec/frame.ts";
import { FrameDecoder } from "../../packages/node/src/cluster/transport/codec/frame-decoder.ts";
import { FrameReader } from "../../packages/node/src/cluster/transport/codec/frame-reader.ts";
import { FrameWriter } from "../../packages/node/src/cluster/transport/codec/frame-writer.ts";
import {
  payloadBodyBytes,
  readPayload,
  writePayload,
  type LinkPayload,
} from "../../packages/node/src/cluster/transport/codec/payload-codec.ts";
import { announceSeed, fuzzSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { mutateStream, piecesOf, randomBytes } from "./mutate.ts";

const ROUNDS = rounds(15_000);
const FRAME_BYTES_MAX = 1 << 20;
const ENDS = { from: FROM, to: TO };

interface Decoded {
  readonly payload: LinkPayload;
  readonly senderTimeMs: number;
}

type Read = typeof readPayload;

function encode(payload: LinkPayload, senderTimeMs: number): Buffer {
  const writer = new FrameWriter();
  writePayload(writer, payload, senderTimeMs, payloadBodyBytes(payload));
  return Buffer.concat(writer.take());
}

function decode(pieces: readonly Buffer[], read: Read): Decoded[] {
  const decoded: Decoded[] = [];
  const reader = new FrameReader();
  const decoder = new FrameDecoder(FRAME_BYTES_MAX, {
    onFrame(header, buffer, start, end) {
      if (header.group !== GROUP_ID) throw new PeerError("wrongGroup", "another group");
      reader.open(buffer, start, end);
      const payload = read(header.kind, reader, ENDS);
      decoded.push({ payload, senderTimeMs: header.senderTimeMs });
    },
  });
  for (const piece of pieces) decoder.push(piece);
  return decoded;
}

/** Decodes the bytes and checks the result. `problem` describes what the decoder did wrong, or is null. */
function checkFrames(
  pieces: readonly Buffer[],
  read: Read,
): { problem: string | null; frames: number } {
  let decoded: Decoded[];
  try {
    decoded = decode(pieces, read);
  } catch (error) {
    return { problem: error instanceof PeerError ? null : `threw ${String(error)}`, frames: 0 };
  }
  for (const { payload, senderTimeMs } of decoded) {
    try {
      const [again] = decode([encode(payload, senderTimeMs)], readPayload);
      expect(again).toEqual({ payload, senderTimeMs });
    } catch (error) {
      return {
        problem: `the message cannot be encoded again: ${String(error)}`,
        frames: decoded.length,
      };
    }
  }
  return { problem: null, frames: decoded.length };
}

describe("The peer frame decoder", () => {
  let samples: Buffer[];
  beforeAll(async () => {
    announceSeed("peer frames");
    const payloads = await fc.sample(anyPayload, { numRuns: 300, seed: fuzzSeed | 0 });
    samples = payloads.map((payload, at) => encode(payload, 1000 + at));
  });

  test("refuses a mutated frame, waits for more bytes, or returns a message that can be encoded again", () => {
    let frames = 0;
    for (let round = 1; round <= ROUNDS; round++) {
      const random = roundRandom(round);
      const some = Array.from({ length: 1 + random.below(3) }, () => random.pick(samples));
      const pieces = piecesOf(mutateStream(Buffer.concat(some), random), random);
      const verdict = checkFrames(pieces, readPayload);
      expect(verdict.problem, roundName(round)).toBeNull();
      frames += verdict.frames;
    }
    // Many mutations change only the contents, and those frames must still be decoded.
    expect(frames).toBeGreaterThan(ROUNDS / 10);
  });

  test("throws only PeerError on random bytes", () => {
    for (let round = 1; round <= ROUNDS; round++) {
      const random = roundRandom(-round);
      const bytes = randomBytes(1 + random.below(200), random);
      // Give half of the inputs a plausible header, because purely random bytes are rejected before they reach most of the decoder.
      if (random.oneIn(2) && bytes.length >= 8) {
        bytes.writeUInt32LE(bytes.length - 4, 0);
        bytes.writeUInt32LE(random.below(60), 4);
        if (bytes.length >= 20) bytes.fill(0, 8, 20);
      }
      const verdict = checkFrames(piecesOf(bytes, random), readPayload);
      expect(verdict.problem, roundName(round)).toBeNull();
    }
  });

  test("fails the checks if it reads beyond the end of a buffer (canary)", () => {
    const careless: Read = (kind, reader, ends) => {
      const raw = Object.create(reader) as FrameReader;
      // Imitates a missing bounds check by reading beyond the buffer.
      raw.u8 = () => Buffer.alloc(0).readUInt8(0);
      return readPayload(kind, raw, ends);
    };
    const vote = samples.find((bytes) => [16, 17, 18, 19].includes(bytes[4]))!;
    expect(checkFrames([vote], careless).problem).toMatch(/^threw /);
  });

  test("fails the checks if it returns a message that the format cannot represent (canary)", () => {
    const inventive: Read = () => ({
      kind: "copiesAnswer",
      requestId: 1,
      count: -1,
    });
    expect(checkFrames([samples[0]], inventive).problem).toMatch(
      /^the message cannot be encoded again/,
    );
  });
});
