/**
 * Messages for this node's clients, encoded once for all who hear them and one behind the other:
 *
 *   chunk   | message | message | message |      |      one roll for each version of the protocol
 *            <--- what a listener of one channel is sent after a burst: one range
 *
 * What was written does not change any more; a chunk is left to the collector when nobody has a range of it.
 */
import { decimalLength, writeDecimal } from "../../engine/commands/arguments/integer.ts";

const CHUNK_BYTES: number = 64 * 1024;
/** Type byte, digits of a length, line end. */
const HEADER_BYTES_MAX = 24;
const DOLLAR = 0x24;
const CARRIAGE_RETURN = 0x0d;
const LINE_FEED = 0x0a;

export class MessageRoll {
  /** Where the last messages are: `memory[start, end)`. */
  memory: Buffer = Buffer.alloc(0);
  start = 0;
  end = 0;

  /** Begins messages that stay in one piece. `bytes`: of all that is given to `raw` and `bulk` for them; `bulks`: calls of the latter. */
  begin(bytes: number, bulks: number): void {
    const needed = bytes + bulks * HEADER_BYTES_MAX;
    if (this.end + needed > this.memory.length) {
      this.memory = Buffer.allocUnsafeSlow(Math.max(CHUNK_BYTES, needed));
      this.end = 0;
    }
    this.start = this.end;
  }

  /** `bytes` are RESP. */
  raw(bytes: Uint8Array): void {
    this.memory.set(bytes, this.end);
    this.end += bytes.length;
  }

  bulk(bytes: Uint8Array): void {
    const digits = decimalLength(bytes.length);
    this.memory[this.end] = DOLLAR;
    writeDecimal(this.memory, this.end + 1, digits, bytes.length);
    this.end += 1 + digits;
    this.#endLine();
    this.raw(bytes);
    this.#endLine();
  }

  #endLine(): void {
    this.memory[this.end] = CARRIAGE_RETURN;
    this.memory[this.end + 1] = LINE_FEED;
    this.end += 2;
  }
}
