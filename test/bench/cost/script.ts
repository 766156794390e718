/** The requests of a row, which go to Ferrite and to Redis byte for byte. */
import { crc32 } from "node:zlib";
import type { Pipeline } from "../wide/pipelined.ts";

export interface Send extends Pipeline {
  readonly connection: number;
}

/** Pipelines on different connections. They arrive together, and the next round begins when all have their replies. */
export type Round = readonly Send[];

export interface Script {
  /** Creates the data. */
  readonly setup: readonly Round[];
  readonly warmup: readonly Round[];
  readonly counted: readonly Round[];
  /** The requests, steps or jobs in the counted rounds. */
  readonly requests: number;
}

/** Returns a round in which only one connection sends. */
export function alone(pipeline: Pipeline, connection = 0): Round {
  return [{ ...pipeline, connection }];
}

export function connectionCount(rounds: readonly Round[]): number {
  return rounds.flat().reduce((count, { connection }) => Math.max(count, connection + 1), 0);
}

/** Figures are comparable only if their scripts have the same checksum. */
export function checksumOf({ setup, warmup, counted }: Script): string {
  const sends = [...setup, ...warmup, ...counted].flat();
  return sends.reduce((sum, { bytes }) => crc32(bytes, sum), counted.length).toString(16);
}
