/** The sources of push messages: pub/sub, keyspace notifications and tracking. They observe keys only while they have clients. */
import { PEER_FRAME_OVERHEAD_BYTES } from "../../../config/table/cluster-settings.ts";
import { ALL_SLOTS, withoutSlots } from "../../../engine/shards/slots.ts";
import { KeyspaceEvents } from "../../pubsub/keyspace-events.ts";
import type { PubSubTransport } from "../../pubsub/transport.ts";
import { PubSub } from "../../pubsub/pubsub.ts";
import { Tracking } from "../../tracking/tracking.ts";
import type { ConnectionHost } from "./connection-host.ts";

export interface Listening {
  readonly pubsub: PubSub;
  readonly keyspaceEvents: KeyspaceEvents;
  readonly tracking: Tracking;
}

export function listeningOf(
  host: ConnectionHost,
  post: PubSubTransport,
  after: (milliseconds: number, run: () => void) => void,
): Listening {
  const { shards } = host;
  const knowsUsers = (): boolean => host.guard.credentialsRefusal() === null;
  const keyspaceEvents = new KeyspaceEvents({
    shards,
    classes: () =>
      host.replica.settings.current.keyspaceEvents ?? host.config().notifyKeyspaceEvents,
    // Entries that are replayed after a start may describe old events or new ones.
    deliver: (event) =>
      host.replica.isCatchingUp() ? pubsub.withhold(event) : pubsub.deliver(event),
    missed: () => pubsub.missedKeyspaceEvents(),
  });
  const pubsub: PubSub = new PubSub({
    post,
    shards,
    nowMs: () => host.clock.nowMs(),
    after,
    publicationBytesMax: () => host.config().peerFrameBytesMax - PEER_FRAME_OVERHEAD_BYTES,
    isSendingBehind: () => host.flushRound.isBehind,
    knowsUsers,
    logger: host.logger,
    audienceChanged: (hasAny) => host.keyEvents[hasAny ? "listen" : "leave"](keyspaceEvents),
  });
  const tracking: Tracking = new Tracking({
    knowsUsers,
    clientById: (id) => host.clientById(id),
    keysMax: () => host.config().trackingKeysMax,
    writer: () => host.writer,
    listens: (hasAny) => host.keyEvents[hasAny ? "listen" : "leave"](tracking),
  });
  let owned = shards.slots.record?.owned ?? ALL_SLOTS;
  shards.onChanged(() => {
    const before = owned;
    owned = shards.slots.record?.owned ?? ALL_SLOTS;
    const left = withoutSlots(before, owned);
    if (left.length === 0) return;
    pubsub.slotsLeft(left);
    // This node will not see the next changes of those keys.
    tracking.allChanged();
  });
  return { pubsub, keyspaceEvents, tracking };
}
