/** Where records go besides the files. */
import type { SealedRecord } from "../chain.ts";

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
}

export interface Receiver {
  /** In metrics and records: "syslog", "otlp". */
  readonly name: string;
  /**
   * Resolves when the receiver has the batch, with the number of its records that it threw away. Rejects otherwise: with
   * BatchRefused when it will never take the batch as it is.
   */
  deliver(batch: readonly SealedRecord[]): Promise<number>;
  /** Rejects when what was delivered last may not have arrived. */
  close?(): Promise<void>;
  /** Set for a receiver without acknowledgements, whose `deliver` resolves once the batch is written to the connection. */
  readonly settling?: Settling;
}

export interface Settling {
  /** A batch counts as delivered if its connection stays open this long after the write. */
  readonly settlesMs: number;
  /** Registers a listener for connections that close unexpectedly. */
  onLost(listener: (error: Error) => void): void;
}

/** The receiver has rejected the batch permanently. */
export class BatchRefused extends Error {
  override readonly name: string = "BatchRefused";
}
