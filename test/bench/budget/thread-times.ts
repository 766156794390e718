/** The CPU time of a process's threads, from Linux's proc(5). */
import { readdirSync, readFileSync } from "node:fs";

/** The kinds of thread. "others" covers the garbage collector, the compiler, snapshots and gossip. */
export type Thread = "main" | "log" | "others";

/** Returns the CPU time of each kind of thread, in microseconds. */
export function threadTimes(processId: number): ReadonlyMap<Thread, number> {
  const fileOf = (thread: string, name: string): string =>
    readFileSync(`/proc/${processId}/task/${thread}/${name}`, "utf8");
  const timeUsOf = (thread: string): number =>
    Number(fileOf(thread, "schedstat").split(" ")[0]) / 1000;
  const writtenBytesOf = (thread: string): number =>
    Number(/^write_bytes: (\d+)$/m.exec(fileOf(thread, "io"))?.[1]);
  // Node.js does not name its threads, so the one that has written most is taken to be the log's.
  const [log, ...others] = readdirSync(`/proc/${processId}/task`)
    .filter((thread) => thread !== String(processId))
    .map((thread) => ({ timeUs: timeUsOf(thread), writtenBytes: writtenBytesOf(thread) }))
    .toSorted((one, other) => other.writtenBytes - one.writtenBytes);
  return new Map([
    ["main", timeUsOf(String(processId))],
    ["log", log?.timeUs ?? 0],
    ["others", others.reduce((sum, { timeUs }) => sum + timeUs, 0)],
  ]);
}

export function timesSince(
  before: ReadonlyMap<Thread, number>,
  after: ReadonlyMap<Thread, number>,
): ReadonlyMap<Thread, number> {
  return new Map([...after].map(([name, time]) => [name, time - (before.get(name) ?? 0)]));
}
