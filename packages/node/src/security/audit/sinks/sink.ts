/** Where records go besides the files. */
import type { SealedRecord } from "../chain.ts";

export interface Receiver {
  /** In metrics and records: "syslog", "otlp". */
  readonly name: string;
  /**
   * Resolves when the receiver has the batch, with the number of its records that it threw away. Rejects otherwise: with
   * BatchRefused when it will never take the batch as it is.
   */
  deliver(batch: readonly SealedRecord[]): Promise<number>;
  /** Rejects when what was delivered last may not have arrived. */
  close(): Promise<void>;
  /** Of a receiver that confirms nothing: `deliver` resolves when the connection has taken the batch. */
  readonly settling?: Settling;
}

export interface Settling {
  /** A batch has arrived when its connection has lived for so long behind it. */
  readonly settlesMs: number;
  /** Calls back whenever a connection ends that nobody closed here. */
  onLost(listener: (error: Error) => void): void;
}

/** The receiver understood the batch and does not want it: sending it again changes nothing. */
export class BatchRefused extends Error {
  constructor(message: string) {
    super(message);
    this.name = "BatchRefused";
  }
}
