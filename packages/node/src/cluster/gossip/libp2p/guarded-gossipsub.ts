/** gossipsub that asks about what a neighbour sends before it spends a signature check on it. */
import {
  GossipSub,
  type GossipsubOpts,
  type GossipSubComponents,
} from "@chainsafe/libp2p-gossipsub";
import type { RPC } from "@chainsafe/libp2p-gossipsub/message";
import type { PeerId } from "@libp2p/interface";
import { sizeOf, type RpcSize } from "./rpc-size.ts";

export class GuardedGossipSub extends GossipSub {
  readonly #admits: (from: PeerId, size: RpcSize) => boolean;

  /** What `admits` says no to is dropped unread. */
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
