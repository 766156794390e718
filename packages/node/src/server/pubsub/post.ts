/** The transport of messages to other nodes. */
import type { MessagePost } from "../../cluster/replica/message-post.ts";

export type Post = Pick<
  MessagePost,
  | "incarnation"
  | "receiver"
  | "peers"
  | "othersCount"
  | "send"
  | "flush"
  | "soon"
  | "appliedIndex"
  | "reachedIndex"
  | "catchUp"
>;

/** A transport without peers. */
export function postOfNobody(): Post {
  return {
    incarnation: 0,
    receiver: null,
    peers: () => [],
    othersCount: () => 0,
    send: () => false,
    flush: () => undefined,
    soon: (run) => run(),
    appliedIndex: () => 0,
    reachedIndex: () => 0,
    catchUp: (done) => done(true),
  };
}
