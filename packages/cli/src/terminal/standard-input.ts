/** Reads standard input, including secrets that are typed without echo. */
import { buffer } from "node:stream/consumers";
import type { Readable } from "node:stream";
import { CliError } from "../errors.ts";
import type { InputPort } from "../world.ts";

/** The part of `process.stdin` that is used. */
export type InputStream = Readable & {
  readonly isTTY?: boolean;
  setRawMode?(isRaw: boolean): unknown;
};

const CONTROL_C = 0x03;
const CONTROL_D = 0x04;
const BACKSPACE = 0x08;
const LINE_FEED = 0x0a;
const CARRIAGE_RETURN = 0x0d;
/** Empties the line. */
const CONTROL_U = 0x15;
const DELETE = 0x7f;

/** Prompts go to `output`, which is standard error, because standard output is for results. */
export function standardInput(
  input: InputStream,
  output: { write(text: string): unknown },
): InputPort {
  return {
    isTerminal: input.isTTY === true,
    readAll: () => buffer(input),
    async *pieces() {
      for await (const piece of input) yield Buffer.from(piece as Buffer);
    },
    readHidden: (prompt) => readHidden(input, output, prompt),
  };
}

function readHidden(
  input: InputStream,
  output: { write(text: string): unknown },
  prompt: string,
): Promise<string> {
  return new Promise((resolve, reject) => {
    const line: number[] = [];
    const finish = (act: () => void): void => {
      input.off("data", take);
      input.off("end", interrupted);
      input.setRawMode?.(false);
      input.pause();
      output.write("\n");
      act();
    };
    const interrupted = (): void => {
      finish(() => reject(new CliError("interrupted", "interrupted")));
    };
    const take = (bytes: Buffer): void => {
      const end = edit(line, bytes);
      if (end === "interrupted") interrupted();
      else if (end === "line") finish(() => resolve(Buffer.from(line).toString()));
    };
    output.write(prompt);
    input.setRawMode?.(true);
    input.on("data", take);
    input.on("end", interrupted);
    input.resume();
  });
}

/** Minimal line editing for a terminal in raw mode. Applies key presses to `line`, and drops those after its end. */
function edit(line: number[], keys: Uint8Array): "more" | "line" | "interrupted" {
  for (const key of keys) {
    if (key === CONTROL_C) return "interrupted";
    if (key === CARRIAGE_RETURN || key === LINE_FEED) return "line";
    if (key === CONTROL_D) return line.length === 0 ? "interrupted" : "line";
    if (key === BACKSPACE || key === DELETE) {
      // A UTF-8 character is deleted with its continuation bytes.
      line.length = Math.max(
        0,
        line.findLastIndex((byte) => (byte & 0xc0) !== 0x80),
      );
    } else if (key === CONTROL_U) line.length = 0;
    else line.push(key);
  }
  return "more";
}
