/**
 * Finds the cold pages of all members that a command names. The command itself stops at the first page that it lacks, so one with
 * a thousand names would wait a thousand times.
 */
import { ValueType, type ColdPlace, type EntryRef, type KeyspaceApi } from "@ferrite/storage";
import type { RunnableCommand } from "../commands/command.ts";
import { AWAITED_VALUES } from "../commands/views/cold-keys.ts";
import type { Argv } from "../resp/argv.ts";
import { isColdUnreadable } from "./errors.ts";

const FIRST_MEMBER = 2;

/** Members are found from the end, because options precede them. `last` is the number of arguments after the last one. */
interface MemberPositions {
  readonly step: number;
  readonly last: number;
}

function at(positions: MemberPositions, names: string): [string, MemberPositions][] {
  return names.split(" ").map((name) => [name, positions]);
}

const POSITIONS: ReadonlyMap<string, MemberPositions> = new Map([
  ...at({ step: 1, last: 0 }, "hmget hdel hgetdel hgetex hpersist httl hpttl"),
  ...at({ step: 1, last: 0 }, "hexpire hpexpire hexpireat hpexpireat hexpiretime hpexpiretime"),
  ...at({ step: 1, last: 0 }, "sadd srem smismember zrem zmscore geopos geohash"),
  ...at({ step: 2, last: 1 }, "hset hmset hsetex hsetnx hincrby hincrbyfloat"),
  ...at({ step: 2, last: 0 }, "zadd zincrby"),
  ...at({ step: 3, last: 0 }, "geoadd"),
]);

/** Looks the members up in the selected database, within an attempt. It changes nothing, and returns a page that is lacking. */
export function announceMembers(
  keyspace: KeyspaceApi,
  command: RunnableCommand,
  argv: Argv,
): ColdPlace | null {
  const positions = POSITIONS.get(command.name);
  if (positions === undefined || argv.count <= FIRST_MEMBER) return null;
  const ref = keyspace.find(argv.buffer, argv.starts[1], argv.ends[1], 0);
  if (ref === 0 || !keyspace.cold.pages.areIn(ref)) return null;
  let lacking: ColdPlace | null = null;
  for (
    let index = argv.count - 1 - positions.last;
    index >= FIRST_MEMBER;
    index -= positions.step
  ) {
    try {
      lookUp(keyspace, ref, argv, index, command.kind === "write");
    } catch (error) {
      // A page that is lost matters only if the command reads it.
      if (!isColdUnreadable(error)) throw error;
      if (error === AWAITED_VALUES) lacking = keyspace.cold.segments.lastRead;
    }
  }
  return lacking;
}

function lookUp(
  keyspace: KeyspaceApi,
  ref: EntryRef,
  argv: Argv,
  index: number,
  writes: boolean,
): void {
  const { hashes, sets, sortedSets } = keyspace;
  const member = [argv.buffer, argv.starts[index], argv.ends[index]] as const;
  const type = keyspace.type(ref);
  if (type === ValueType.Hash) {
    hashes.open(ref, 0);
    hashes.find(...member);
  } else if (type === ValueType.Set) sets.open(ref).has(...member);
  else if (type === ValueType.SortedSet) {
    const score = sortedSets.find(ref, ...member);
    // A write also changes the tree that is ordered by score.
    if (writes && !Number.isNaN(score)) sortedSets.rankOfFound(ref);
  }
}
