/**
 * The frames that wait for their turn, as runs of bytes that may be given to the socket one after another: whole frames, or
 * one piece of a frame that is cut. Between two runs anything else may be sent.
 *
 *   [ frame frame frame ] [ piece | piece | piece | ... of a large frame ] [ frame frame ...   ]
 *         closed run                                                        run that is filled
 */
import type { EntryPool } from "../../../engine/state-machine/entry-pool.ts";
import { CutFrame } from "../codec/fragment.ts";
import { FRAGMENT_BYTES, HEADER_BYTES } from "../codec/frame.ts";
import { FrameWriter } from "../codec/frame-writer.ts";
import { writePayload } from "../codec/payload-codec.ts";
import { isRepeated } from "./urgency.ts";
import type { LinkPayload } from "../codec/link-payload.ts";

/** Whole frames, of FRAGMENT_BYTES at most. */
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
  #bytes = 0;

  constructor(pool: EntryPool) {
    this.#writer = new FrameWriter(pool);
  }

  /** Bytes of frames that were not taken yet. */
  get bytes(): number {
    return this.#bytes;
  }

  /** Puts a frame behind all others. `bodyBytes` comes from `payloadBodyBytes`. */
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
    this.#bytes += frameBytes;
  }

  /** Whether the same large frame waits already, or a part of it does. */
  repeats(payload: LinkPayload): boolean {
    return this.#items.some((item) => "payload" in item && isRepeated(item.payload, payload));
  }

  /** The next bytes for the socket, of FRAGMENT_BYTES at most. Not to be called when nothing waits. */
  take(senderTimeMs: number): LaneWrite {
    if (this.#items.length === 0) {
      this.#closeRun();
    }
    const item = this.#items[0];
    if ("bytes" in item) {
      this.#items.shift();
      this.#bytes -= item.bytes;
      return { parts: item.parts, isPiece: false, finished: item.parts };
    }
    const { frame } = item;
    const before = frame.remainingBytes;
    const parts = frame.next(senderTimeMs);
    this.#bytes -= before - frame.remainingBytes;
    if (frame.remainingBytes === 0) {
      this.#items.shift();
    }
    return { parts, isPiece: true, finished: frame.remainingBytes === 0 ? item.parts : [] };
  }

  /** Forgets everything, also the rest of a frame that has begun. */
  drop(): void {
    this.#writer.take();
    this.#items.length = 0;
    this.#bytes = 0;
  }

  #closeRun(): void {
    const bytes = this.#writer.pendingBytes;
    if (bytes > 0) {
      this.#items.push({ parts: this.#writer.take(), bytes });
    }
  }
}
