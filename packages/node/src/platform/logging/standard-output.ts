/**
 * What the process says, to whoever reads it. Node.js's own streams are no use for what has to go on: they are closed for good
 * with the first line that can not be written. They are only touched, as they make pipes and sockets not block.
 */
import { LineOutput } from "./line-output.ts";

let output: LineOutput | null = null;
let errorOutput: LineOutput | null = null;

export function standardOutput(): LineOutput {
  output ??= open(process.stdout, 1);
  return output;
}

export function standardError(): LineOutput {
  errorOutput ??= open(process.stderr, 2);
  return errorOutput;
}

/** `descriptor`: in threads the stream has none. */
function open(stream: { readonly fd?: number }, descriptor: number): LineOutput {
  const opened = new LineOutput(stream.fd ?? descriptor);
  process.once("exit", () => opened.finish());
  return opened;
}
