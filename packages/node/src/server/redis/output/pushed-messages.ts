/**
 * One client's pending push messages: complete messages, and ranges of memory shared with other subscribers. Adjacent ranges are merged, so
 * many messages on one channel cost each subscriber two numbers and no allocation.
 */
import type { RespReply } from "../../../engine/resp/encoder.ts";

const NOTHING: Buffer = Buffer.alloc(0);

/** Caches the last view, because subscribers of one channel request the same range in turn. */
const last = { memory: NOTHING, start: 0, end: 0, view: NOTHING };

export class PushedMessages {
  sizeBytes = 0;
  #whole: Uint8Array[] = [];
  /** The range `#memory[#start, #end)` follows the messages in `#whole`. */
  #memory: Buffer = NOTHING;
  #start = 0;
  #end = 0;

  /** `message` must not change afterwards. */
  add(message: Uint8Array): void {
    this.#closeRange();
    this.#whole.push(message);
    this.sizeBytes += message.length;
  }

  /** The range must not change afterwards. */
  addRange(memory: Buffer, start: number, end: number): void {
    if (memory !== this.#memory || start !== this.#end) {
      this.#closeRange();
      this.#memory = memory;
      this.#start = start;
    }
    this.#end = end;
    this.sizeBytes += end - start;
  }

  /** Removes and returns the contents if they are a single range. Otherwise returns null without a change. */
  takeRange(): Buffer | null {
    if (this.#whole.length > 0 || this.#start === this.#end) return null;
    const range = viewOf(this.#memory, this.#start, this.#end);
    this.clear();
    return range;
  }

  /** Appends all messages to the reply buffer. */
  moveTo(reply: RespReply): void {
    this.#closeRange();
    const messages = this.#whole;
    this.clear();
    for (const message of messages) reply.raw(message);
  }

  clear(): void {
    if (this.#whole.length > 0) this.#whole = [];
    this.#forgetRange();
    this.sizeBytes = 0;
  }

  #closeRange(): void {
    if (this.#start === this.#end) return;
    this.#whole.push(viewOf(this.#memory, this.#start, this.#end));
    this.#forgetRange();
  }

  #forgetRange(): void {
    this.#memory = NOTHING;
    this.#start = 0;
    this.#end = 0;
  }
}

function viewOf(memory: Buffer, start: number, end: number): Buffer {
  if (last.memory !== memory || last.start !== start || last.end !== end) {
    last.memory = memory;
    last.start = start;
    last.end = end;
    last.view = memory.subarray(start, end);
  }
  return last.view;
}
