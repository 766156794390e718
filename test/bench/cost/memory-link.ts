/** One direction between two nodes: the real outbound queue and frame decoder, with a copy in place of TLS and the socket. */
import type { EntryPool, Replica, TransportEvents } from "@ferrite/node/simulation";
import { adoptEntries } from "../../../packages/node/src/cluster/transport/codec/adopt-entries.ts";
import { FrameDecoder } from "../../../packages/node/src/cluster/transport/codec/frame-decoder.ts";
import { FrameReader } from "../../../packages/node/src/cluster/transport/codec/frame-reader.ts";
import { readPayload } from "../../../packages/node/src/cluster/transport/codec/payload-codec.ts";
import { PeerCounters } from "../../../packages/node/src/cluster/transport/counters.ts";
import { DEFAULT_PEER_LIMITS } from "../../../packages/node/src/cluster/transport/limits.ts";
import { OutboundQueue } from "../../../packages/node/src/cluster/transport/link/outbound-queue.ts";
import type { VirtualLoop } from "./virtual-loop.ts";

/** The receiver gets one TLS record at a time, in a buffer that it must not keep. */
const RECORD_BYTES = 16 * 1024;

interface LinkEnd {
  readonly replica: Replica;
  readonly events: TransportEvents;
  readonly pool: EntryPool;
}

export class MemoryLink {
  readonly queue: OutboundQueue;
  writableLength = 0;
  readonly #loop: VirtualLoop;
  readonly #decoder: FrameDecoder;
  readonly #buffer = Buffer.allocUnsafeSlow(RECORD_BYTES);
  #record: Buffer = this.#buffer;

  constructor(loop: VirtualLoop, from: LinkEnd, to: LinkEnd) {
    const limits = DEFAULT_PEER_LIMITS;
    const ends = { from: from.replica.nodeId, to: to.replica.nodeId };
    const reader = new FrameReader();
    this.#loop = loop;
    this.queue = new OutboundQueue(this, {
      limits,
      counters: new PeerCounters(),
      pool: from.pool,
      clock: { nowMs: () => Date.now(), after: (delayMs, run) => loop.after(delayMs, run) },
      logicalNowMs: () => from.replica.logicalNowMs(),
    });
    this.#decoder = new FrameDecoder(
      limits.frameBytesMax,
      {
        onFrame: ({ kind, senderTimeMs }, buffer, start, end) => {
          reader.open(buffer, start, end, buffer === this.#record);
          const payload = adoptEntries(readPayload(kind, reader, ends), to.pool);
          if (payload.kind !== "probeKey") to.events.onPayload(ends.from, payload, senderTimeMs);
        },
      },
      to.pool,
    );
    this.#decoder.allowFragments(limits.frameBytesMax);
  }

  write(bytes: Uint8Array, done?: () => void): boolean {
    this.writableLength += bytes.length;
    this.#loop.soon(() => {
      for (let at = 0; at < bytes.length; at += RECORD_BYTES) {
        const part = bytes.subarray(at, at + RECORD_BYTES);
        this.#buffer.set(part);
        this.#record = this.#buffer.subarray(0, part.length);
        this.#decoder.push(this.#record);
      }
      this.writableLength -= bytes.length;
      done?.();
    });
    return true;
  }

  cork(): void {}

  uncork(): void {}
}
