/** gossipsub, configured for a closed group with little traffic. */
import {
  type GossipsubOpts,
  GossipSub,
  type GossipSubComponents,
} from "@chainsafe/libp2p-gossipsub";
import type { RPC } from "@chainsafe/libp2p-gossipsub/message";
import type { Message, PeerId } from "@libp2p/interface";
import { MESH_DEGREE } from "../limits.ts";
import { GOSSIP_TOPICS, type GossipTopic } from "../network.ts";
import { sizeOf, type RpcSize } from "./rpc-size.ts";

/** Fits several messages with their control data, and the longest ID list of an honest neighbor. */
const RPC_BYTES_MAX: number = 32 * 1024;
const OUTBOUND_BYTES_MAX: number = 128 * 1024;
const ENTRIES_MAX = 256;
/**
 * The bytes of the author's key in a message ID. They are enough that an attacker cannot find a key with the same
 * suffix to suppress another member's messages.
 */
const ID_KEY_BYTES = 8;

export const GOSSIPSUB_OPTIONS: Partial<GossipsubOpts> = {
  globalSignaturePolicy: "StrictSign",
  allowedTopics: GOSSIP_TOPICS.map(nameOf),
  // Send this node's own messages to all neighbors, because they are few and the mesh takes a second to form.
  floodPublish: true,
  allowPublishToZeroTopicPeers: true,
  ignoreDuplicatePublishError: true,
  fallbackToFloodsub: false,
  tagMeshPeers: false,
  doPX: false,
  // Peer exchange is the only caller of the peer store's `consumePeerRecord`, which accepts forged records: see SECURITY.md.
  scoreThresholds: { acceptPXThreshold: Infinity },
  D: MESH_DEGREE - 1,
  Dlo: MESH_DEGREE - 1,
  Dhi: MESH_DEGREE,
  Dscore: 2,
  Dout: 1,
  Dlazy: 2,
  maxInboundStreams: 2,
  maxOutboundStreams: 2,
  maxInboundDataLength: RPC_BYTES_MAX,
  maxOutboundBufferSize: OUTBOUND_BYTES_MAX,
  decodeRpcLimits: {
    maxSubscriptions: ENTRIES_MAX,
    maxMessages: ENTRIES_MAX,
    maxIhaveMessageIDs: ENTRIES_MAX,
    maxIwantMessageIDs: ENTRIES_MAX,
    maxIdontwantMessageIDs: ENTRIES_MAX,
    maxControlMessages: ENTRIES_MAX,
    maxPeerInfos: 0,
  },
  // Members may share a machine, so do not penalize a shared IP address. Scores decay only every five seconds, because
  // each step wakes the thread.
  scoreParams: { IPColocationFactorWeight: 0, decayInterval: 5000 },
  msgIdFn: (message: Message): Uint8Array => {
    if (message.type !== "signed") return new Uint8Array();
    const key = message.key.raw.subarray(-ID_KEY_BYTES);
    const sequence = Buffer.alloc(8);
    sequence.writeBigUInt64BE(message.sequenceNumber);
    return Buffer.concat([key, sequence]);
  },
  // Identifies duplicates of a verified message without checking the signature again.
  fastMsgIdFn: ({ from, seqno }: RPC.Message): string =>
    Buffer.concat([from ?? new Uint8Array(), seqno ?? new Uint8Array()]).toString("latin1"),
};

export function nameOf(topic: GossipTopic): string {
  return `ferrite/${topic}`;
}

/** Applies a rate limit to each neighbor's RPC before its signatures are checked. */
export class GuardedGossipSub extends GossipSub {
  readonly #admits: (from: PeerId, size: RpcSize) => boolean;

  /** An RPC that `admits` rejects is dropped unprocessed. */
  constructor(
    components: GossipSubComponents,
    options: Partial<GossipsubOpts>,
    admits: (from: PeerId, size: RpcSize) => boolean,
  ) {
    super(components, options);
    this.#admits = admits;
  }

  override async handleReceivedRpc(from: PeerId, rpc: RPC): Promise<void> {
    if (this.#admits(from, sizeOf(rpc))) await super.handleReceivedRpc(from, rpc);
  }
}
