/**
 * The wire format of peer messages about eviction:
 *
 *   memory limit   bytes f64
 *   use question   requestId f64 | question, to the end of the frame   (cluster/replica/eviction/use-question.ts)
 *   use answer     requestId f64 | answer, to the end of the frame
 */
import type { EvictionWord } from "../../replica/transport.ts";
import { FrameKind, GROUP_ID } from "./frame.ts";
import type { FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";

const HEAD_BYTES = 8;

export function evictionBodyBytes(word: EvictionWord): number {
  switch (word.kind) {
    case "memoryLimit":
      return HEAD_BYTES;
    case "useQuestion":
      return HEAD_BYTES + word.question.length;
    default:
      return HEAD_BYTES + word.answer.length;
  }
}

export function writeEvictionWord(
  writer: FrameWriter,
  word: EvictionWord,
  senderTimeMs: number,
  bodyBytes: number,
): void {
  switch (word.kind) {
    case "memoryLimit":
      writer.begin(FrameKind.MemoryLimit, GROUP_ID, senderTimeMs, bodyBytes, HEAD_BYTES);
      writer.f64(word.bytes);
      return;
    case "useQuestion":
      writer.begin(FrameKind.UseQuestion, GROUP_ID, senderTimeMs, bodyBytes, HEAD_BYTES);
      writer.f64(word.requestId);
      writer.bytes(word.question);
      return;
    default:
      writer.begin(FrameKind.UseAnswer, GROUP_ID, senderTimeMs, bodyBytes, HEAD_BYTES);
      writer.f64(word.requestId);
      writer.bytes(word.answer);
  }
}

/** Returns null for other frame kinds. @throws PeerError frameMalformed */
export function readEvictionWord(kind: number, reader: FrameReader): EvictionWord | null {
  switch (kind as FrameKind) {
    case FrameKind.MemoryLimit:
      return { kind: "memoryLimit", bytes: reader.count() };
    case FrameKind.UseQuestion: {
      const requestId = reader.count();
      return { kind: "useQuestion", requestId, question: reader.bytes(reader.remainingBytes) };
    }
    case FrameKind.UseAnswer: {
      const requestId = reader.count();
      return { kind: "useAnswer", requestId, answer: reader.bytes(reader.remainingBytes) };
    }
    default:
      return null;
  }
}
