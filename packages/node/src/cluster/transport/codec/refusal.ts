/**
 * The last frame of a refused link. It carries the reason, so that both nodes can log it.
 *
 *   body:  reason u8 | UTF-8 text to the end of the frame
 */
import { FrameKind, GROUP_ID } from "./frame.ts";
import { malformed, type FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";

/** The position in this list is the byte on the wire, so only append to it. */
export const REFUSAL_REASONS = [
  "protocolVersion",
  "wrongGroup",
  "wrongToken",
  "wrongCluster",
  "wrongName",
  "wrongCertificate",
  "unknownMember",
  "replacedDisk",
  "expectedMembers",
  "sameNode",
  "badFrame",
  /** The node ID was permanently removed from the cluster. */
  "removed",
  /** The node does not support the cluster's feature level. */
  "featureLevel",
  /** Too many nodes are asking to join at once. */
  "tooManyAsking",
] as const;
export type RefusalReason = (typeof REFUSAL_REASONS)[number];

export interface Refusal {
  readonly reason: RefusalReason;
  /** A sentence or two: what is wrong and what to do. */
  readonly text: string;
}

const TEXT_BYTES_MAX = 1024;

/** Appends a refusal frame, truncating a text that is too long. */
export function writeRefusal(writer: FrameWriter, refusal: Refusal, senderTimeMs: number): void {
  const text = Buffer.from(refusal.text, "utf8").subarray(0, TEXT_BYTES_MAX);
  writer.begin(FrameKind.Refusal, GROUP_ID, senderTimeMs, 1 + text.length, 1);
  writer.u8(REFUSAL_REASONS.indexOf(refusal.reason));
  writer.bytes(text);
}

/** @throws PeerError frameMalformed */
export function readRefusal(reader: FrameReader): Refusal {
  const value = reader.u8();
  const reason = REFUSAL_REASONS[value];
  if (reason === undefined) {
    throw malformed(`a refusal's reason is ${value}`);
  }
  if (reader.remainingBytes > TEXT_BYTES_MAX) {
    throw malformed("a refusal's text is too long");
  }
  const text = reader.bytes(reader.remainingBytes).toString("utf8");
  reader.finish();
  // The text is untrusted and gets logged. Control characters could forge log lines or control a terminal.
  return { reason, text: text.replaceAll(/[\p{Cc}\p{Cf}]/gu, " ") };
}
