/** Keeps the last text of a section of INFO. Few values change between two calls, and most of those keep their length. */

export type InfoLine = readonly [name: string, value: string | number | bigint];

export interface Format {
  readonly title: string;
  /** With "latin1", each character of the lines is one byte. */
  readonly encoding: "utf8" | "latin1";
}

export class PrintedSection {
  readonly #format: Format;
  #lines: readonly InfoLine[] | null = null;
  #bytes: Buffer = Buffer.alloc(0);
  /** The position and the length of each line's value. */
  #values: { readonly start: number; readonly length: number }[] = [];

  constructor({ title, encoding }: Format) {
    this.#format = { title, encoding };
  }

  /** The text begins with an empty line, and is valid until the next call. */
  print(lines: readonly InfoLine[]): Buffer {
    if (!this.#overwrite(lines)) this.#printAll(lines);
    this.#lines = lines;
    return this.#bytes;
  }

  /** Returns false if the layout has changed. */
  #overwrite(lines: readonly InfoLine[]): boolean {
    const before = this.#lines;
    if (before?.length !== lines.length) return false;
    const { encoding } = this.#format;
    for (let at = 0; at < lines.length; at++) {
      if (before[at][0] !== lines[at][0]) return false;
      if (before[at][1] === lines[at][1]) continue;
      const text = String(lines[at][1]);
      const { start, length } = this.#values[at];
      if (Buffer.byteLength(text, encoding) !== length) return false;
      this.#bytes.write(text, start, encoding);
    }
    return true;
  }

  #printAll(lines: readonly InfoLine[]): void {
    const { title, encoding } = this.#format;
    let text = `\r\n# ${title}\r\n`;
    let lineStart = text.length;
    this.#values = lines.map(([name, value]) => {
      const start = lineStart + Buffer.byteLength(name, encoding) + 1;
      const length = Buffer.byteLength(String(value), encoding);
      text += `${name}:${value}\r\n`;
      lineStart = start + length + 2;
      return { start, length };
    });
    this.#bytes = Buffer.from(text, encoding);
  }
}
