/** The position of one command in the log. An entry is a batch, so an index alone does not name a command. */
import type { Index } from "@ferrite/raft";

export interface CommandPosition {
  readonly index: Index;
  /** Within the entry, from 1. */
  readonly command: number;
}

/** Negative if `left` comes first, zero if both are the same. */
export function comparePositions(left: CommandPosition, right: CommandPosition): number {
  return left.index - right.index || left.command - right.command;
}

export function positionText({ index, command }: CommandPosition): string {
  return `${index}.${command}`;
}
