/** Writes records to standard output, for container log collectors. */
import type { SealedRecord } from "../chain.ts";
import type { Receiver } from "./sink.ts";

export class StdoutSink implements Receiver {
  readonly name = "stdout";
  readonly #output: { deliver(bytes: Buffer): Promise<void> };

  constructor(output: { deliver(bytes: Buffer): Promise<void> }) {
    this.#output = output;
  }

  async deliver(batch: readonly SealedRecord[]): Promise<number> {
    await this.#output.deliver(Buffer.concat(batch.map(({ line }) => line)));
    return 0;
  }

  close(): Promise<void> {
    return Promise.resolve();
  }
}
