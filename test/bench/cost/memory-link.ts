/** A node's end of a link: the real outbound queue and frame decoder, without TLS and the socket. */
import type { EntryPool, Replica, TransportEvents } from "@ferrite/node/simulation";
import { adoptEntries } from "../../../packages/node/src/cluster/transport/codec/adopt-entries.ts";
import { FrameDecoder } from "../../../packages/node/src/cluster/transport/codec/frame-decoder.ts";
import { FrameReader } from "../../../packages/node/src/cluster/transport/codec/frame-reader.ts";
import { readPayload } from "../../../packages/node/src/cluster/transport/codec/payload-codec.ts";
import { PeerCounters } from "../../../packages/node/src/cluster/transport/counters.ts";
import { DEFAULT_PEER_LIMITS } from "../../../packages/node/src/cluster/transport/limits.ts";
import { OutboundQueue } from "../../../packages/node/src/cluster/transport/link/outbound-queue.ts";
import type { VirtualLoop } from "./virtual-loop.ts";

interface LinkOwner {
  readonly loop: VirtualLoop;
  readonly replica: Replica;
  readonly events: TransportEvents;
  readonly pool: EntryPool;
}

export class MemoryLink {
  readonly queue: OutboundQueue;
  writableLength = 0;
  readonly #loop: VirtualLoop;
  readonly #send: (bytes: Uint8Array) => void;
  readonly #decoder: FrameDecoder;
  #record: Buffer | null = null;

  constructor(
    { loop, replica, events, pool }: LinkOwner,
    peer: string,
    send: (bytes: Uint8Array) => void,
  ) {
    const limits = DEFAULT_PEER_LIMITS;
    const ends = { from: peer, to: replica.nodeId };
    const reader = new FrameReader();
    this.#loop = loop;
    this.#send = send;
    this.queue = new OutboundQueue(this, {
      limits,
      counters: new PeerCounters(),
      pool,
      clock: { nowMs: () => Date.now(), after: (delayMs, run) => loop.after(delayMs, run) },
      logicalNowMs: () => replica.logicalNowMs(),
    });
    this.#decoder = new FrameDecoder(
      limits.frameBytesMax,
      {
        onFrame: ({ kind, senderTimeMs }, buffer, start, end) => {
          reader.open(buffer, start, end, buffer === this.#record);
          const payload = adoptEntries(readPayload(kind, reader, ends), pool);
          if (payload.kind !== "probeKey") events.onPayload(peer, payload, senderTimeMs);
        },
      },
      pool,
    );
    this.#decoder.allowFragments(limits.frameBytesMax);
  }

  /** The node gets one TLS record at a time, in a buffer that it must not keep. */
  receive(record: Buffer): void {
    this.#record = record;
    this.#decoder.push(record);
  }

  write(bytes: Uint8Array, done?: () => void): boolean {
    this.writableLength += bytes.length;
    this.#send(bytes);
    this.#loop.soon(() => {
      this.writableLength -= bytes.length;
      done?.();
    });
    return true;
  }

  cork(): void {}

  uncork(): void {}
}
