/**
 * Requests to all other nodes of the cluster, in this shard and the others. A request is `2 | 255 | [name, body]` and its reply is a body,
 * both as JSON. Within a shard it travels as a subscription query, to which earlier releases reply with no bytes.
 */
import type { PeerQuestions } from "./peer-questions.ts";

const HEAD: Buffer = Buffer.of(2, 255);

export interface Peer {
  /** The node's ID in this shard, and its name in another. */
  readonly name: string;
  /** Null for this node's own shard. */
  readonly shardId: number | null;
}

/** The nodes of this shard, or those of all others. */
export interface PeerGroup {
  readonly questions: PeerQuestions;
  /** All of them, connected or not. */
  peers(): readonly Peer[];
}

export interface NodeRequest {
  readonly name: string;
  readonly body: unknown;
  readonly to: readonly Peer[];
  /** `body` is undefined if the node does not know the request. */
  answered(peer: Peer, body: unknown): void;
  /** Gets the nodes that have not replied in time. It may be called synchronously. */
  over(silent: readonly Peer[]): void;
}

type Handler = (body: unknown, isOfOwnShard: boolean) => unknown;

export class NodeRequests {
  /** Called when the link to a member of this shard breaks. */
  onDisconnected: (peer: Peer) => void = () => undefined;
  readonly #groups: readonly PeerGroup[];
  readonly #handlers = new Map<string, Handler>();

  constructor(groups: readonly PeerGroup[]) {
    this.#groups = groups;
  }

  peers(): readonly Peer[] {
    return this.#groups.flatMap((group) => group.peers());
  }

  /** The handler must validate the body. */
  serve(name: string, handler: Handler): void {
    this.#handlers.set(name, handler);
  }

  ask(request: NodeRequest): void {
    const bytes = Buffer.concat([HEAD, Buffer.from(JSON.stringify([request.name, request.body]))]);
    const silent = new Map(request.to.map((peer) => [peer.name, peer]));
    let open = this.#groups.length;
    for (const { questions } of this.#groups) {
      questions.ask({
        kind: "subscriptionsAsk",
        bytes,
        isFor: (name) => silent.has(name),
        answered: (reply, name) => {
          request.answered(silent.get(name)!, parsed(reply));
          silent.delete(name);
        },
        over: () => {
          if (--open === 0) request.over([...silent.values()]);
        },
      });
    }
  }

  /** Returns null if these bytes are no such request. */
  answer(bytes: Buffer, isOfOwnShard: boolean): Buffer | null {
    if (!HEAD.equals(bytes.subarray(0, HEAD.length))) return null;
    const request = parsed(bytes.subarray(HEAD.length));
    const handler = Array.isArray(request) ? this.#handlers.get(request[0] as string) : undefined;
    if (handler === undefined) return Buffer.alloc(0);
    return Buffer.from(JSON.stringify(handler((request as unknown[])[1], isOfOwnShard) ?? null));
  }
}

/** Returns undefined for anything but JSON, such as the empty reply of an earlier release. */
function parsed(bytes: Buffer): unknown {
  try {
    return JSON.parse(bytes.toString());
  } catch {
    return undefined;
  }
}
