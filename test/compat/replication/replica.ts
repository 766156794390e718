/** A real Redis or Valkey that follows Ferrite, and the comparison of their data. */
import { readFileSync } from "node:fs";
import { join } from "node:path";
import { isDeepStrictEqual } from "node:util";
import { expect, vi } from "vitest";
import type { NodeSession } from "../../../packages/cli/src/connection/node-session.ts";
import { RespError, type RespValue } from "../../../packages/cli/src/connection/resp-value.ts";
import { encodeRequest } from "../../../packages/node/src/engine/resp/multibulk.ts";
import { freePorts } from "../../e2e/harness/free-ports.ts";
import { openSession } from "../key-contents.ts";
import { REDIS_SERVER, startRedis } from "../redis-server.ts";
import { SocketTarget } from "../socket-target.ts";

export const DATABASES: readonly string[] = ["0", "1", "2"];

const LOG = "replica.log";
const REPEATS_FOR_MS = 5000;

export interface Replica {
  readonly port: number;
  readonly session: NodeSession;
  /** Stops the process while `work` runs, so that it applies the stream late. */
  whilePaused(work: () => Promise<void>): Promise<void>;
  log(): Promise<string>;
  stop(): Promise<void>;
}

export async function startReplica(
  sourcePort: number | string,
  more: readonly string[] = [],
  binary: string = REDIS_SERVER,
): Promise<Replica> {
  const [port] = await freePorts(1);
  const options = ["--replicaof", "127.0.0.1", String(sourcePort), "--logfile", LOG, ...more];
  const server = await startRedis(port, null, options, binary);
  const session = openSession(port);
  const stop = async (): Promise<void> => {
    session.close();
    await server.stop();
  };
  const whilePaused = async (work: () => Promise<void>): Promise<void> => {
    const pid = Number(/process_id:(\d+)/.exec(await session.askText("INFO", "server"))![1]);
    process.kill(pid, "SIGSTOP");
    await work().finally(() => process.kill(pid, "SIGCONT"));
  };
  return { port, session, whilePaused, log: () => logOf(session), stop };
}

async function logOf(replica: NodeSession): Promise<string> {
  const [, directory] = strings(await replica.askOne("CONFIG", "GET", "dir"));
  return readFileSync(join(directory, LOG), "latin1");
}

export async function infoOf(session: NodeSession): Promise<Record<string, string>> {
  const text = await session.askText("INFO", "replication", "stats");
  return Object.fromEntries(
    text.split("\r\n").map((line) => [line.split(":")[0], line.slice(line.indexOf(":") + 1)]),
  );
}

/** Waits until the replica has everything that its source has acknowledged. */
export async function caughtUp(source: NodeSession, replica: NodeSession): Promise<void> {
  await vi.waitFor(
    async () => {
      await source.askOne("DBSIZE");
      const [ours, theirs] = [await infoOf(source), await infoOf(replica)];
      expect(theirs).toMatchObject({
        master_link_status: "up",
        master_replid: ours["master_replid"],
      });
      expect(Number(theirs["master_repl_offset"])).toBeGreaterThanOrEqual(
        Number(ours["master_repl_offset"]),
      );
    },
    { timeout: 40_000, interval: 10 },
  );
}

/** The comparison is repeated, because a key may expire between the two readings. */
export async function expectEqualData(
  source: NodeSession,
  replica: NodeSession,
  { label = "", databases = DATABASES } = {},
): Promise<void> {
  await caughtUp(source, replica);
  const log = (await logOf(replica)).split("\n");
  expect(
    log.filter((line) => line.includes("CRITICAL")),
    label,
  ).toEqual([]);
  const read = async () => [await dataOf(source, databases), await dataOf(replica, databases)];
  let [ours, theirs] = await read();
  // The limit is checked between comparisons, because a single one can exceed it on a busy machine.
  const endMs = performance.now() + REPEATS_FOR_MS;
  while (!isDeepStrictEqual(theirs, ours) && performance.now() < endMs)
    [ours, theirs] = await read();
  expect(theirs, label).toEqual(ours);
}

async function dataOf(
  session: NodeSession,
  databases: readonly string[],
): Promise<Record<string, unknown>> {
  const data: Record<string, unknown> = {};
  for (const database of databases) {
    await session.askOne("SELECT", database);
    const names = strings(await session.askOne("KEYS", "*"));
    const values = await Promise.all(names.map((name) => valueOf(session, bytes(name))));
    for (const [at, name] of names.entries())
      if (values[at] !== null) data[`${database}/${name}`] = values[at];
  }
  await session.askOne("SELECT", "0");
  const libraries = (await session.askOne("FUNCTION", "LIST", "WITHCODE")) as readonly RespValue[];
  data["libraries"] = libraries.map((one) => fieldsOf(one)["library_code"] as string).toSorted();
  return data;
}

/** Null for a hash whose fields have all expired, and for the types that are not replicated. */
async function valueOf(session: NodeSession, key: Buffer): Promise<unknown> {
  const [type, expiry] = await session.ask([
    ["TYPE", key],
    ["PEXPIRETIME", key],
  ]);
  const value = await READERS[type as string]?.(session, key);
  return value === undefined ? null : { type, expiry, value };
}

const READERS: Partial<Record<string, (session: NodeSession, key: Buffer) => Promise<unknown>>> = {
  string: (session, key) => session.askOne("GET", key),
  list: (session, key) => session.askOne("LRANGE", key, "0", "-1"),
  set: async (session, key) => strings(await session.askOne("SMEMBERS", key)).toSorted(),
  zset: async (session, key) =>
    strings(await session.askOne("ZRANGE", key, "0", "-1", "WITHSCORES")).map((text, at) =>
      // The servers print some scores differently, and keep the sign of zero in different cases.
      at % 2 === 0 || text.endsWith("inf") ? text : Number(text) + 0,
    ),
  hash: async (session, key) => {
    const values = fieldsOf(await session.askOne("HGETALL", key));
    const names = Object.keys(values).toSorted();
    if (names.length === 0) return undefined;
    const named = ["FIELDS", String(names.length), ...names.map(bytes)];
    return [values, await session.askOne("HPEXPIRETIME", key, ...named)];
  },
  stream: async (session, key) => {
    const stream = fieldsOf(await session.askOne("XINFO", "STREAM", key, "FULL", "COUNT", "0"));
    const groups = (stream["groups"] as readonly RespValue[]).map(fieldsOf).map((group) => ({
      ...pick(group, "name last-delivered-id entries-read pending"),
      consumers: (group["consumers"] as readonly RespValue[]).map((one) => fieldsOf(one)["name"]),
    }));
    return {
      ...pick(stream, "entries last-generated-id max-deleted-entry-id entries-added"),
      groups,
    };
  },
  vectorset: async (session, key) => {
    const names = strings(await session.askOne("VRANGE", key, "-", "+"));
    return [names, await session.ask(names.map((name) => ["VGETATTR", key, bytes(name)]))];
  },
};

/** The replies are only counted, because many of the requests are invalid. */
export async function send(port: number, requests: readonly string[][]): Promise<void> {
  const session = await new SocketTarget("Ferrite", { host: "127.0.0.1", port }).open(2);
  const replies = await session.exchange(requests.map((words) => encodeRequest(words.map(bytes))));
  expect(replies).toHaveLength(requests.length);
  await session.close();
}

function bytes(text: string): Buffer {
  return Buffer.from(text, "latin1");
}

function strings(reply: RespValue): readonly string[] {
  if (reply instanceof RespError) throw new Error(reply.text);
  return reply as readonly string[];
}

function fieldsOf(reply: RespValue): Record<string, RespValue> {
  const items = strings(reply);
  return Object.fromEntries(
    items.flatMap((name, at) => (at % 2 === 0 ? [[name, items[at + 1]]] : [])),
  );
}

function pick(fields: Record<string, RespValue>, names: string): Record<string, RespValue> {
  return Object.fromEntries(names.split(" ").map((name) => [name, fields[name]]));
}
