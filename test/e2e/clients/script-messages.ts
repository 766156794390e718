/** Scripts that publish a rising version with their time, and the check of what a subscriber gets. */
import { expect } from "vitest";
import type { RespClient } from "../harness/resp-client.ts";

const SCRIPT = `local time = redis.call('TIME')
  local message = string.format('%d %d%06d', redis.call('INCR', KEYS[1]), time[1], time[2])
  return redis.call('PUBLISH', 'versions', message)`;

/** Each client runs the script `count` times, one call after another. Every other call is in a transaction. */
export async function raiseVersion(clients: readonly RespClient[], key: string, count: number) {
  const script = ["EVAL", SCRIPT, "1", key];
  const run = async (client: RespClient) => {
    for (let call = 0; call < count; call++)
      await Promise.all(client.pipeline(call % 2 === 0 ? [script] : [["MULTI"], script, ["EXEC"]]));
  };
  await Promise.all(clients.map(run));
}

/** Reads the messages of the versions from `first` to `last`, and returns their times, which must rise. */
export async function expectVersions(subscriber: RespClient, first: number, last: number) {
  const versions = Array.from({ length: last - first + 1 }, (_, at) => first + at);
  const pushes = await Promise.all(versions.map(() => subscriber.next()));
  const messages = pushes.map((push) => (push as string[])[2].split(" ").map(Number));
  expect(messages.map(([version]) => version)).toEqual(versions);
  const times = messages.map(([, time]) => time);
  expect(times).toEqual([...new Set(times)].toSorted((one, other) => one - other));
  return times;
}
