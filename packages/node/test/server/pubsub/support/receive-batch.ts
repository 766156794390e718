import type { Publication } from "../../../../src/engine/commands/views/pubsub-view.ts";
import { MessageBatch } from "../../../../src/server/pubsub/message-batch.ts";
import type { PubSub } from "../../../../src/server/pubsub/pubsub.ts";

let lastRequestId = 0;

export function batchOf(publications: readonly Publication[]): Buffer {
  const batch = new MessageBatch();
  for (const publication of publications) batch.add(publication, 0);
  return batch.take(1);
}

/** Delivers publications as if another node had sent them. */
export function receiveBatch(pubsub: PubSub, publications: readonly Publication[]): void {
  const bytes = batchOf(publications);
  pubsub.received("other", { kind: "messages", requestId: ++lastRequestId, bytes });
}
