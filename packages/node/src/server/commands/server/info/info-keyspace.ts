/** INFO keyspace */
import { DATABASES, type KeyspaceApi } from "@ferrite/storage";
import type { ServerView } from "../../server-view.ts";
import type { InfoLine } from "./info-line.ts";

export function keyspaceLines({ replica }: ServerView): readonly InfoLine[] {
  const { keyspace } = replica;
  return databaseLines(keyspace, (database) =>
    keyspace.averageTtlMs(replica.logicalNowMs(), database),
  );
}

export function databaseLines(
  keyspace: KeyspaceApi,
  averageTtlMsOf: (database: number) => number,
): readonly InfoLine[] {
  const lines: InfoLine[] = [];
  for (let database = 0; database < DATABASES; database++) {
    const keys = keyspace.sizeOf(database);
    if (keys === 0) continue;
    const expires = keyspace.volatileSizeOf(database);
    const averageTtlMs = Math.round(averageTtlMsOf(database));
    lines.push([`db${database}`, `keys=${keys},expires=${expires},avg_ttl=${averageTtlMs}`]);
  }
  return lines;
}
