/**
 * The recorded inputs of one node. A trace is a folder with two files: `inputs` has `writtenBytes` and then `INPUT_FIELDS` doubles for each input
 * (its kind, time,
 * source and length), and `bytes` has what the node has read.
 */
import {
  closeSync,
  fstatSync,
  mkdirSync,
  openSync,
  readSync,
  writeFileSync,
  writevSync,
} from "node:fs";
import { join } from "node:path";

export const Input = {
  /** An iteration of the event loop. */
  Iteration: 0,
  ClientBytes: 1,
  PeerBytes: 2,
  Connect: 3,
  /** The first leader proposes the cluster-wide settings. */
  FirstSettings: 4,
} as const;
export type Input = (typeof Input)[keyof typeof Input];

export const INPUT_FIELDS = 4;

export interface Trace {
  readonly inputs: Float64Array;
  /** The descriptor of the file `bytes`. */
  readonly bytesFile: number;
  /** The bytes that the node wrote to clients and peers. A replay must write as many. */
  readonly writtenBytes: number;
}

export class TraceWriter {
  writtenBytes = 0;
  readonly #inputs: number[] = [];
  readonly #bytes: Uint8Array[] = [];

  /** Keeps `bytes`, which must not change. */
  add(input: Input, atMs: number, source: number, bytes: Uint8Array): void {
    this.#inputs.push(input, atMs, source, bytes.length);
    if (bytes.length > 0) this.#bytes.push(bytes);
  }

  save(folder: string): void {
    mkdirSync(folder, { recursive: true });
    writeFileSync(join(folder, "inputs"), Float64Array.from([this.writtenBytes, ...this.#inputs]));
    const file = openSync(join(folder, "bytes"), "w");
    writevSync(file, this.#bytes);
    closeSync(file);
  }
}

export function readTrace(folder: string): Trace {
  // `readFileSync` would leave a boxed number as the offset of Node's buffer pool, and V8 would discard code that uses the pool.
  const inputsFile = openSync(join(folder, "inputs"), "r");
  const numbers = new Float64Array(fstatSync(inputsFile).size / Float64Array.BYTES_PER_ELEMENT);
  readSync(inputsFile, numbers);
  closeSync(inputsFile);
  const bytesFile = openSync(join(folder, "bytes"), "r");
  return { writtenBytes: numbers[0], inputs: numbers.subarray(1), bytesFile };
}
