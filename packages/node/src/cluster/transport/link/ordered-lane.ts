/**
 * The queue of ordered frames, divided into units for the socket: a run of complete frames, or one fragment of a large frame. Urgent
 * frames can be sent between any two units.
 *
 *   [ frame frame frame ] [ piece | piece | piece | ... of a large frame ] [ frame frame ...   ]
 *         closed run                                                        run that is filled
 */
import type { EntryPool } from "../../../engine/state-machine/entry-pool.ts";
import { CutFrame } from "../codec/fragment.ts";
import { FRAGMENT_BYTES, HEADER_BYTES } from "../codec/frame.ts";
import { FrameWriter } from "../codec/frame-writer.ts";
import { writePayload, type LinkPayload } from "../codec/payload-codec.ts";
import { isRepeated } from "./urgency.ts";

/** Complete frames of at most FRAGMENT_BYTES in total. */
interface Run {
  readonly parts: Uint8Array[];
  readonly bytes: number;
}

interface LargeFrame {
  readonly frame: CutFrame;
  readonly parts: Uint8Array[];
  readonly payload: LinkPayload;
}

/** One write to the socket. */
export interface LaneWrite {
  readonly parts: Uint8Array[];
  readonly isPiece: boolean;
  /** The parts of the frames that end with this write. They may be released when it is done. */
  readonly finished: readonly Uint8Array[];
}

export class OrderedLane {
  readonly #writer: FrameWriter;
  readonly #items: (Run | LargeFrame)[] = [];
  /** Bytes of frames that were not taken yet. */
  bytes = 0;

  constructor(pool: EntryPool) {
    this.#writer = new FrameWriter(pool);
  }

  /** Appends a frame. `bodyBytes` comes from `payloadBodyBytes`. */
  add(payload: LinkPayload, senderTimeMs: number, bodyBytes: number): void {
    const frameBytes = HEADER_BYTES + bodyBytes;
    if (this.#writer.pendingBytes + frameBytes > FRAGMENT_BYTES) {
      this.#closeRun();
    }
    writePayload(this.#writer, payload, senderTimeMs, bodyBytes);
    if (frameBytes > FRAGMENT_BYTES) {
      const parts = this.#writer.take();
      this.#items.push({ frame: new CutFrame(parts, frameBytes), parts, payload });
    }
    this.bytes += frameBytes;
  }

  /** Whether the same large frame is still queued, entirely or in part. */
  repeats(payload: LinkPayload): boolean {
    return this.#items.some((item) => "payload" in item && isRepeated(item.payload, payload));
  }

  /** Returns the next unit, of at most FRAGMENT_BYTES. Must not be called on an empty lane. */
  take(senderTimeMs: number): LaneWrite {
    if (this.#items.length === 0) {
      this.#closeRun();
    }
    const item = this.#items[0];
    if ("bytes" in item) {
      this.#items.shift();
      this.bytes -= item.bytes;
      return { parts: item.parts, isPiece: false, finished: item.parts };
    }
    const { frame } = item;
    const before = frame.remainingBytes;
    const parts = frame.next(senderTimeMs);
    this.bytes -= before - frame.remainingBytes;
    if (frame.remainingBytes === 0) {
      this.#items.shift();
    }
    return { parts, isPiece: true, finished: frame.remainingBytes === 0 ? item.parts : [] };
  }

  /** Discards everything, including the rest of a partly sent frame. */
  drop(): void {
    this.#writer.take();
    this.#items.length = 0;
    this.bytes = 0;
  }

  #closeRun(): void {
    const bytes = this.#writer.pendingBytes;
    if (bytes > 0) {
      this.#items.push({ parts: this.#writer.take(), bytes });
    }
  }
}
