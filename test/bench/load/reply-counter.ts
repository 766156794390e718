const CR = 0x0d;
const LF = 0x0a;
const DOLLAR = 0x24;
const MINUS = 0x2d;
const COLON = 0x3a;
const STAR = 0x2a;
const ZERO = 0x30;

const TYPE = 0;
const LINE = 1;
const LENGTH = 2;
const BODY = 3;

/** Counts complete RESP2 replies in a stream of arbitrary chunks, and examines as few bytes as possible. */
export class ReplyCounter {
  errorReplies = 0;
  /** Whether the last reply was the integer 0, as from a WAIT that no replica acknowledged in time. */
  endedWithZero = false;
  firstError = "";

  /** The values still missing from the current reply, including array elements. */
  #partsLeft = 1;
  #state = TYPE;
  #length = 0;
  #negative = false;
  #bodyLeft = 0;
  #lineType = 0;
  #lineText = "";
  #lineValue = 0;

  /** Takes `byteCount` bytes and returns how many replies were completed by them. */
  push(chunk: Uint8Array, byteCount: number): number {
    let completed = 0;
    let at = 0;
    while (at < byteCount) {
      if (this.#state === BODY) {
        const taken = Math.min(this.#bodyLeft, byteCount - at);
        at += taken;
        this.#bodyLeft -= taken;
        if (this.#bodyLeft > 0) break;
        this.#state = TYPE;
        this.endedWithZero = false;
        completed += this.#endPart();
        continue;
      }
      const byte = chunk[at++];
      if (this.#state === TYPE) {
        this.#begin(byte);
      } else if (byte === LF) {
        completed += this.#endLine();
      } else if (byte !== CR) {
        this.#takeLineByte(byte);
      }
    }
    return completed;
  }

  #begin(type: number): void {
    this.#state = type === DOLLAR || type === STAR ? LENGTH : LINE;
    this.#lineType = type;
    this.#length = 0;
    this.#negative = false;
    this.#lineValue = 0;
    if (type === MINUS) {
      this.#lineText = "";
    }
  }

  #takeLineByte(byte: number): void {
    if (this.#state === LENGTH) {
      if (byte === MINUS) {
        this.#negative = true;
      } else {
        this.#length = this.#length * 10 + byte - ZERO;
      }
    } else if (this.#lineType === COLON) {
      this.#lineValue = this.#lineValue * 10 + byte - ZERO;
    } else if (this.#lineType === MINUS) {
      this.#lineText += String.fromCharCode(byte);
    }
  }

  /** Returns 1 if the line completes a reply, and otherwise 0. */
  #endLine(): number {
    if (this.#lineType === DOLLAR && !this.#negative) {
      this.#bodyLeft = this.#length + 2;
      this.#state = BODY;
      return 0;
    }
    this.#state = TYPE;
    if (this.#lineType === STAR && !this.#negative) this.#partsLeft += this.#length;
    if (this.#lineType === MINUS) {
      this.errorReplies++;
      this.firstError ||= this.#lineText;
    }
    this.endedWithZero = this.#lineType === COLON && this.#lineValue === 0;
    return this.#endPart();
  }

  /** Returns 1 if the reply is complete. */
  #endPart(): number {
    this.#partsLeft -= 1;
    if (this.#partsLeft > 0) return 0;
    this.#partsLeft = 1;
    return 1;
  }
}
