/** The options that `ferrite history`, `show` and `undo` share, and the IDs of requests. */
import { Glob } from "@ferrite/acl";
import type { HistoryListener } from "@ferrite/node/backup";
import { InvalidArgumentError, type Command } from "commander";
import { withSourceOptions, type SourceFlags } from "../backup/backup-location.ts";
import {
  readPattern,
  wholeNumber,
  withConnection,
  type ConnectionFlags,
} from "../connection/connection-options.ts";
import { DATABASES } from "../import/keys.ts";
import { readTime } from "../terminal/time-option.ts";

/** The exit status if a command has done what it could, but not all that was asked. */
export const INCOMPLETE = 2;

export interface HistoryFlags extends ConnectionFlags, SourceFlags {
  readonly archive?: string;
  readonly offline?: boolean;
  readonly db?: number;
}

export interface FilterFlags extends HistoryFlags {
  readonly match?: Buffer;
  readonly by?: string;
  readonly since?: number;
  readonly until?: number;
}

const SOURCE_NOTES = `
The command replays the log in its own process, which needs as much memory as one node of each shard. With --archive it starts from
the backups of \`ferrite backup --archive\`, and otherwise from the oldest state that a node still has. The user needs permission to
run FERRITE.BACKUP and to read all keys.

A time is a date like 2026-03-01T06:30:00Z, the last local time like 14:02, or a duration before now like 2h.`;

export function withHistorySource(command: Command): Command {
  command
    .option("--db <number>", "the database of the keys", wholeNumber(DATABASES - 1, 0))
    .option("--archive <folder>", "the folder or s3:// prefix of `ferrite backup --archive`");
  return withConnection(withSourceOptions(command)).addHelpText("after", SOURCE_NOTES);
}

export function withOffline(command: Command): Command {
  return command.option("--offline", "read only the archive, without a running cluster");
}

export function withFilters(command: Command): Command {
  return command
    .option("--match <pattern>", "only the keys that match this pattern, as in KEYS", readPattern)
    .option("--by <user>", "only the requests of this user")
    .option("--since <time>", "only the requests from this time on", readTime)
    .option("--until <time>", "only the requests up to this time", readTime);
}

/** Selects the keys that `--db` and `--match` allow, and of those only `key` if it is given. */
export function keyFilter({ db, match }: FilterFlags, key?: Buffer): HistoryListener["selects"] {
  const glob = match && new Glob(match, { countsLooks: false });
  return (database, buffer, start, end) =>
    (db ?? database) === database &&
    (key === undefined || (key.length === end - start && key.compare(buffer, start, end) === 0)) &&
    (glob === undefined || glob.matchesAll || glob.matches(buffer, start, end));
}

export interface RequestId {
  /** Null if the ID does not name a shard. */
  readonly shardId: number | null;
  readonly index: number;
  /** Null stands for the only request of the entry that has changed keys. */
  readonly number: number | null;
}

/** Such as 48211.3, the third request of that log entry, or 2:48211.3 in shard 2. */
export function idText({ shardId, index, number }: RequestId): string {
  return `${shardId === null ? "" : `${shardId}:`}${index}${number === null ? "" : `.${number}`}`;
}

/** @throws InvalidArgumentError */
export function readId(text: string): RequestId {
  const [, shardId, index, number] =
    /^(?:(\d{1,3}):)?([1-9]\d{0,14})(?:\.([1-9]\d{0,8}))?$/.exec(text) ?? [];
  if (index === undefined)
    throw new InvalidArgumentError("It must be a request from `ferrite history`, such as 48211.3.");
  const optional = (digits: string | undefined): number | null =>
    digits === undefined ? null : Number(digits);
  return { shardId: optional(shardId), index: Number(index), number: optional(number) };
}

/** The import of an undo has an ID that says when it began and what it reverts. */
export function undoId(sinceMs: number, subject: string): string {
  return `undo ${sinceMs} ${crypto.randomUUID().slice(0, 8)} ${subject}`;
}

/** Returns null for any other import. */
export function readUndoId(importId: string | null): { sinceMs: number; subject: string } | null {
  const match = /^undo (\d{1,15}) [0-9a-f]{8} ([\w.:-]+)$/.exec(importId ?? "");
  return match && { sinceMs: Number(match[1]), subject: match[2] };
}
