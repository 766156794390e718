/** The transport of messages to other nodes. */
import type { PubSubRelay } from "../../cluster/replica/peers/pubsub-relay.ts";

export type PubSubTransport = Pick<
  PubSubRelay,
  | "incarnation"
  | "receiver"
  | "peers"
  | "nodeId"
  | "monotonicMs"
  | "others"
  | "leads"
  | "subscribers"
  | "writeSubscribers"
  | "send"
  | "flush"
  | "soon"
  | "appliedIndex"
  | "reachedIndex"
  | "catchUp"
>;

/** A transport without peers. */
export function relayWithoutPeers(): PubSubTransport {
  return {
    incarnation: 0,
    receiver: null,
    peers: () => [],
    nodeId: "",
    monotonicMs: () => 0,
    others: () => [],
    leads: () => false,
    subscribers: () => null,
    writeSubscribers: (_words, done) => done("ERR this server has no log"),
    send: () => false,
    flush: () => undefined,
    soon: (run) => run(),
    appliedIndex: () => 0,
    reachedIndex: () => 0,
    catchUp: (done) => done(true),
  };
}
