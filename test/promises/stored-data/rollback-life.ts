/** Sample data for release 0.4.0: scripts that are rolled back, released stream entries, and the new commands and options. */
import type { Redis } from "ioredis";

const ABORTED = `redis.call('INCR', KEYS[1]) redis.call('DEL', KEYS[2]) redis.call('SET', KEYS[3], '')
  redis.abort('changed my mind')`;

async function run(client: Redis, lines: readonly string[]): Promise<void> {
  for (const line of lines) {
    const [command, ...words] = line.split(" ");
    await client.call(command, ...words);
  }
}

async function abortScript(client: Redis): Promise<void> {
  const keys = ["bounded", "released", "never-stored"];
  const reply = await client.eval(ABORTED, keys.length, ...keys).catch(String);
  if (!String(reply).includes("changed my mind")) throw new Error("the script was not aborted");
}

export async function writeWithRollback(client: Redis): Promise<void> {
  await run(client, [
    "INCREX bounded BYINT 5 UBOUND 12",
    "XGROUP CREATE released g 0 MKSTREAM",
    "XADD released 1 n 1",
    "XADD released 2 n 2",
    "XREADGROUP GROUP g worker STREAMS released >",
    "XNACK released g FAIL IDS 1 1",
    "HSETEX created-once NX FIELDS 1 field first",
  ]);
  await abortScript(client);
}

/** When the log is replayed, these writes give the recorded values only if the script before them is rolled back. */
export async function changeWithRollback(client: Redis): Promise<void> {
  await abortScript(client);
  await run(client, [
    "INCREX bounded BYINT 7 UBOUND 12",
    "XNACK released g FATAL IDS 1 2",
    "HSETEX created-once NX FIELDS 1 field second",
  ]);
}
