/**
 * The wire format of peer messages for pub/sub:
 *
 *   messages, receivers, subscriptions ask, subscriptions tell   requestId f64 | bytes, to the end of the frame   (pubsub/)
 */
import type { MessageWord } from "../../replica/transport.ts";
import { FrameKind, GROUP_ID } from "./frame.ts";
import type { FrameReader } from "./frame-reader.ts";
import type { FrameWriter } from "./frame-writer.ts";

const HEAD_BYTES = 8;

const KINDS: Readonly<Record<MessageWord["kind"], FrameKind>> = {
  messages: FrameKind.Messages,
  receivers: FrameKind.Receivers,
  subscriptionsAsk: FrameKind.SubscriptionsAsk,
  subscriptionsTell: FrameKind.SubscriptionsTell,
};

export function messageBodyBytes({ bytes }: MessageWord): number {
  return HEAD_BYTES + bytes.length;
}

export function writeMessageWord(
  writer: FrameWriter,
  { kind, requestId, bytes }: MessageWord,
  senderTimeMs: number,
  bodyBytes: number,
): void {
  writer.begin(KINDS[kind], GROUP_ID, senderTimeMs, bodyBytes, HEAD_BYTES);
  writer.f64(requestId);
  writer.bytes(bytes);
}

/** Returns null for other frame kinds. @throws PeerError frameMalformed */
export function readMessageWord(frameKind: number, reader: FrameReader): MessageWord | null {
  const kind = kindOf(frameKind);
  if (kind === null) return null;
  const requestId = reader.count();
  return { kind, requestId, bytes: reader.bytes(reader.remainingBytes) };
}

function kindOf(frameKind: number): MessageWord["kind"] | null {
  switch (frameKind as FrameKind) {
    case FrameKind.Messages:
      return "messages";
    case FrameKind.Receivers:
      return "receivers";
    case FrameKind.SubscriptionsAsk:
      return "subscriptionsAsk";
    case FrameKind.SubscriptionsTell:
      return "subscriptionsTell";
    default:
      return null;
  }
}
