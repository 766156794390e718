/** Estimates the size of a gossipsub RPC, which carries messages and mesh control data. */
import type { RPC } from "@chainsafe/libp2p-gossipsub/message";

export interface RpcSize {
  readonly messages: number;
  readonly bytes: number;
}

/** The protobuf tags and lengths of a message, and of any other entry. */
const MESSAGE_FRAME_BYTES = 16;
const ENTRY_FRAME_BYTES = 4;

/** Accurate to a few bytes. Encoding the RPC again would cost as much as decoding it. */
export function sizeOf({ messages, subscriptions, control }: RPC): RpcSize {
  let bytes = 0;
  for (const { from, data, seqno, signature, key, topic } of messages) {
    bytes += MESSAGE_FRAME_BYTES + topic.length;
    for (const part of [from, data, seqno, signature, key]) bytes += part?.length ?? 0;
  }
  for (const { topic } of subscriptions) bytes += ENTRY_FRAME_BYTES + (topic?.length ?? 0);
  if (control === undefined) return { messages: messages.length, bytes };
  for (const { topicID } of [...control.ihave, ...control.graft, ...control.prune]) {
    bytes += ENTRY_FRAME_BYTES + (topicID?.length ?? 0);
  }
  for (const { messageIDs } of [...control.ihave, ...control.iwant, ...control.idontwant]) {
    for (const id of messageIDs) bytes += 2 + id.length;
  }
  return { messages: messages.length, bytes };
}
