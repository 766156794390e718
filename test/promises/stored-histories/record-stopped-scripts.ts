/**
 * Records three nodes of a release that were killed with stopped scripts in their logs, and without a snapshot.
 *
 *     node --conditions=@ferrite/source test/promises/stored-histories/record-stopped-scripts.ts COMMIT
 *
 * Every script writes before it is stopped, and later commands copy what it left. A version that stops a script at another step, lets it
 * finish or undoes its writes therefore replays the log to other contents.
 */
import { LEVEL_0_2, LEVEL_0_3 } from "../../../packages/node/src/engine/feature-level.ts";
import { pause, until } from "../../e2e/harness/cluster.ts";
import { RespError, type RespValue } from "../../e2e/harness/resp-client.ts";
import { RELEASE_LEVELS, releasedProgram } from "../releases/released-program.ts";
import { RecordedNodes, UNCOMMITTED_KEY, writeRecording } from "./recording.ts";

const ENDLESS = "while true do redis.call('INCR', KEYS[1]) end";
/** This script holds only one string at a time, so it finishes unless garbage counts towards the memory limit. */
const GARBAGE =
  "for i = 1, 1000 do redis.call('RPUSH', KEYS[1], #string.rep('x', 1048576 + i)) end return 1";
const HOARD =
  "local kept = {} for i = 1, 200 do kept[i] = string.rep('x', 1048576 + i) redis.call('HSET', KEYS[1], i, #kept) end return 1";
const DESTRUCTIVE = `redis.call('DEL', KEYS[2]) redis.call('LPOP', KEYS[3]) ${ENDLESS}`;
const LIBRARY = `#!lua name=stopped\nredis.register_function('endless', function(KEYS) ${ENDLESS} end)`;
const METER =
  "local text = string.rep('x', 5000) redis.call('SET', KEYS[1], collectgarbage('count'))";
const SUMMARY = `return redis.call('SET', 'summary', table.concat({
  redis.call('GET', 'work'), redis.call('GET', 'function'), redis.call('GET', 'transaction'),
  redis.call('LLEN', 'garbage'), redis.call('HLEN', 'hoard'), redis.call('EXISTS', 'deleted')}, ' '))`;
/** Long enough for the leader to sync an entry, and shorter than its election timeout. */
const SYNC_MS = 500;

const [commit = ""] = process.argv.slice(2);
const level = RELEASE_LEVELS[commit];
if (level === undefined) throw new Error("name a release: record-stopped-scripts.ts COMMIT");
const WORK = level < LEVEL_0_2 ? "lua-step-limit" : "work limit";
const MEMORY = level < LEVEL_0_2 ? "lua-memory-limit" : "request-memory-limit";

function expectStopped(reply: RespValue, limit: string): void {
  if (reply instanceof RespError && reply.text.includes(limit)) return;
  throw new Error(`expected an error with "${limit}", but got ${JSON.stringify(reply)}`);
}

/** Low limits keep the replay short. Release 0.1.0 has a fixed memory limit. */
function lowLimits(): string[] {
  if (level < LEVEL_0_2) return ["lua-step-limit", "200000"];
  const work = level < LEVEL_0_3 ? "busy-reply-threshold" : "request-work-limit";
  return [work, "200", "request-memory-limit", "8mb"];
}

const nodes = await RecordedNodes.prepare(3);
const { cluster } = nodes;
nodes.program = releasedProgram(commit);
try {
  await nodes.start();
  await until("the feature level has risen", async () => {
    return (await cluster.status(0)).get("feature_level") === level;
  });
  await runScripts();
  await cluster.caughtUp();
  const contents = await nodes.contents();
  for (const { index, name } of cluster.nodes) {
    const isSame = JSON.stringify(await nodes.contents(index)) === JSON.stringify(contents);
    if (!isSame) throw new Error(`${name} has other contents`);
    if ((await cluster.status(index)).get("snapshot_index") !== 0) {
      throw new Error(`${name} has a snapshot`);
    }
  }
  const leader = await cluster.leader();
  await killWithUncommittedScript(leader);
  nodes.saveDirectories(`stopped-scripts-${commit}`);
  writeRecording(`stopped-scripts-${commit}`, { contents, leader });
} finally {
  await nodes.close();
}

async function runScripts(): Promise<void> {
  await nodes.run("SET", "deleted", "by a stopped script");
  await nodes.run("RPUSH", "queue", "first", "second", "third");
  await nodes.run("FUNCTION", "LOAD", LIBRARY);
  await nodes.run("EVAL", METER, "1", "meter");
  expectStopped(await cluster.call(0, "EVAL", GARBAGE, "1", "default"), MEMORY);
  await nodes.run("LTRIM", "default", "-1", "-1");
  if (level < LEVEL_0_2) await stopAtMemoryLimit();
  await nodes.run("CONFIG", "SET", ...lowLimits());
  if (level >= LEVEL_0_2) await stopAtMemoryLimit();
  expectStopped(await cluster.call(1, "EVAL", DESTRUCTIVE, "3", "work", "deleted", "queue"), WORK);
  expectStopped(await cluster.call(2, "FCALL", "endless", "1", "function"), WORK);

  const client = await cluster.client(1);
  const replies = await Promise.all(
    client.pipeline([
      ["MULTI"],
      ["SET", "transaction", "1000000"],
      ["EVAL", ENDLESS, "1", "transaction"],
      ["COPY", "transaction", "copied in the transaction"],
      ["EXEC"],
    ]),
  );
  client.close();
  expectStopped((replies.at(-1) as RespValue[])[1], WORK);

  await nodes.run("COPY", "work", "copied");
  await nodes.run("INCRBY", "copied", "7");
  await nodes.run("SET", "deleted", "set only if the script has deleted it", "NX");
  await nodes.run("LMOVE", "queue", "taken", "LEFT", "RIGHT");
  await nodes.run("LMOVE", "garbage", "taken", "RIGHT", "RIGHT");
  await nodes.run("EVAL", SUMMARY, "0");
}

async function stopAtMemoryLimit(): Promise<void> {
  expectStopped(await cluster.call(1, "EVAL", GARBAGE, "1", "garbage"), MEMORY);
  expectStopped(await cluster.call(2, "EVAL", HOARD, "1", "hoard"), MEMORY);
}

/** Pauses the followers, so that one more script reaches only the leader's log. */
async function killWithUncommittedScript(leader: number): Promise<void> {
  const lastIndex = async (): Promise<unknown> => (await cluster.status(leader)).get("last_index");
  for (const { index } of cluster.nodes) {
    if (index !== leader) process.kill(cluster.pid(index), "SIGSTOP");
  }
  const before = await lastIndex();
  const reply = Promise.allSettled([cluster.call(leader, "EVAL", ENDLESS, "1", UNCOMMITTED_KEY)]);
  await until("the leader has appended the script", async () => (await lastIndex()) !== before);
  await pause(SYNC_MS);
  // The leader dies first. A paused follower cannot read what it has sent.
  await cluster.end(leader, "SIGKILL");
  await cluster.endAll();
  await reply;
}
