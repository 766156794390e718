/**
 * The interface between faults and the nemesis, which schedules them. A kind of fault picks its targets, and the resulting fault
 * begins and ends.
 */
import type { Prng } from "../../sim/world/prng.ts";
import type { Machines } from "../machines.ts";

/** The state from which a fault picks its targets. */
export interface Aim {
  readonly machines: Machines;
  readonly random: Prng;
  /** The nodes that no other active fault has hit. */
  readonly free: readonly number[];
  /** The leader, if one is known. */
  readonly leader: number | null;
}

export interface AimedFault {
  /** A description for the report. */
  readonly about: string;
  /** The nodes whose clients cannot expect service during the fault. */
  readonly hit: readonly number[];
  /** Whether a connected quorum remains. */
  readonly keepsMajority: boolean;
  readonly durationMs: number;
  begin(): Promise<void>;
  /** Undoes the fault. The nodes need not be ready yet when it resolves. */
  end(): Promise<void>;
}

export interface FaultKind {
  readonly name: string;
  /**
   * The fault removes a copy of the data or a vote until it ends. Two such faults must not overlap: with three members,
   * one removed and one wiped lose the quorum permanently.
   */
  readonly takesCopies?: true;
  /** The reason why this machine does not support the fault, or null. */
  missing(machines: Machines): string | null;
  /** Returns null if there is no suitable target now. */
  aim(aim: Aim): AimedFault | null;
}

export function always(): null {
  return null;
}

/** Draws a whole number of milliseconds. Both bounds are inclusive. */
export function drawMs(random: Prng, low: number, high: number): number {
  return random.between(low, high + 1);
}

/** Draws up to `count` distinct items in random order. */
export function sample<Item>(random: Prng, items: readonly Item[], count: number): Item[] {
  const left = [...items];
  return Array.from({ length: Math.min(count, left.length) }, () => {
    return left.splice(random.between(0, left.length), 1)[0];
  });
}

/** The size of the largest minority. */
export function minorityOf(nodes: number): number {
  return Math.ceil(nodes / 2) - 1;
}
