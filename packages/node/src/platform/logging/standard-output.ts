/**
 * The process's standard output and error. Node's own streams close permanently after one failed write, so they are not
 * used for writing. They are still accessed, because that makes pipes and sockets non-blocking.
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

/** `descriptor` is the fallback for worker threads, whose streams have no `fd`. */
function open(stream: { readonly fd?: number }, descriptor: number): LineOutput {
  const opened = new LineOutput(stream.fd ?? descriptor);
  process.once("exit", () => opened.finish());
  return opened;
}
