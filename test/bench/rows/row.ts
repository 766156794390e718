import type { PeerName, PeerSet } from "../peers/peer-set.ts";
import type { BenchSettings } from "../settings.ts";

/** One side of a row, measured once. */
export interface Measurement {
  /** The measured value, in the row's unit. */
  readonly value: number;
  /** Further figures for the JSON file. */
  readonly details: Readonly<Record<string, number>>;
}

export interface Round {
  readonly peers: PeerSet;
  readonly settings: BenchSettings;
  /** Negative during the warm-up. Rows that may use any node choose it by this number. */
  readonly number: number;
}

export interface Side {
  readonly label: string;
  readonly peer: PeerName;
  measure(round: Round): Promise<Measurement>;
}

/** A row of the results table, which compares Ferrite ("ours") with another server ("theirs") in the same run. */
export interface Row {
  readonly id: string;
  readonly title: string;
  readonly unit: "op/s" | "B/key" | "ms" | "µs" | "MiB" | "MB";
  readonly ours: Side;
  readonly theirs: Side;
  /** The required ratio of ours to theirs, and the target. */
  readonly floor: number;
  readonly goal: number;
  /** False for memory and latencies, where less is better. */
  readonly moreIsBetter: boolean;
  /** Whether the row is measured only once, because it starts from empty servers and takes long. */
  readonly once: boolean;
  /** Returns a reason why the row fails regardless of its ratio, or null. */
  readonly fault?: (ours: Measurement) => string | null;
}
