/** Builders share this buffer, so only one can be in use at a time, and no script code may run meanwhile. */
const buffer = Buffer.allocUnsafeSlow(8192);
/** A longer text is appended as a whole, which V8 does without copying. */
const COPIED_LENGTH_MAX = 64;

/** Builds a byte string from many small pieces. Concatenation would allocate a tree node for each, and copy them later. */
export class StringBuilder {
  /** The bytes before those in the buffer. */
  #flushed = "";
  #buffered = 0;

  get length(): number {
    return this.#flushed.length + this.#buffered;
  }

  /** Appends the low eight bits. */
  byte(value: number): void {
    if (this.#buffered === buffer.length) this.#flush();
    buffer[this.#buffered++] = value;
  }

  /** Appends a text, or a part of it. */
  text(text: string, from = 0, end: number = text.length): void {
    const length = end - from;
    if (length > COPIED_LENGTH_MAX) {
      this.#flush();
      this.#flushed += text.slice(from, end);
      return;
    }
    if (this.#buffered + length > buffer.length) this.#flush();
    const start = this.#buffered;
    for (let at = 0; at < length; at++) buffer[start + at] = text.charCodeAt(from + at);
    this.#buffered = start + length;
  }

  finish(): string {
    this.#flush();
    return this.#flushed;
  }

  #flush(): void {
    this.#flushed += buffer.toString("latin1", 0, this.#buffered);
    this.#buffered = 0;
  }
}
