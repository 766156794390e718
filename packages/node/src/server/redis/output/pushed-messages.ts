/**
 * What a client is to be sent without having asked for it: whole messages, and ranges of memory that it shares with all who hear
 * the same. Ranges that touch are one: many messages on one channel cost each of its listeners two numbers and no objects.
 */
import type { RespReply } from "../../../engine/resp/encoder.ts";

const NOTHING: Buffer = Buffer.alloc(0);

/** The last range that was made a view. Those who listen to the same ask for the same one after the other. */
const last = { memory: NOTHING, start: 0, end: 0, view: NOTHING };

export class PushedMessages {
  /** Bytes of all of them. */
  sizeBytes = 0;
  #whole: Uint8Array[] = [];
  /** Behind the whole ones: `#memory[#start, #end)`. */
  #memory: Buffer = NOTHING;
  #start = 0;
  #end = 0;

  /** `message` does not change any more. */
  add(message: Uint8Array): void {
    this.#closeRange();
    this.#whole.push(message);
    this.sizeBytes += message.length;
  }

  /** The same for `memory[start, end)`. */
  addRange(memory: Buffer, start: number, end: number): void {
    if (memory !== this.#memory || start !== this.#end) {
      this.#closeRange();
      this.#memory = memory;
      this.#start = start;
    }
    this.#end = end;
    this.sizeBytes += end - start;
  }

  /** All there is, if it is one range; null: it is not, and stays. */
  takeRange(): Buffer | null {
    if (this.#whole.length > 0 || this.#start === this.#end) return null;
    const range = viewOf(this.#memory, this.#start, this.#end);
    this.clear();
    return range;
  }

  /** Puts all of it behind what was answered. */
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
