/** Ferrite publishes the events for hash fields, `overwritten` and `type_changed` exactly as redis-server does. */
import { connect } from "node:net";
import { expect, onTestFinished, test } from "vitest";
import { encodeCommands, respReader } from "../../packages/cli/src/connection/resp-value.ts";
import { eventually } from "../e2e/harness/eventually.ts";
import { Server, startTarget } from "./migration/sources.ts";
import { missingRedis } from "./redis-server.ts";

const REQUESTS = `
  HSET h a 1 b 2 a 3; HSETNX h a 1; HSETNX h c|d 1; HMSET h e 1; HINCRBY h a 1; HINCRBYFLOAT h a 1.5; HDEL h a none b
  HSETEX h EX 100 FIELDS 2 x 1 y 2; HEXPIRE h 200 FIELDS 2 x none; HPERSIST h FIELDS 2 x e; HGETEX h PX 90000 FIELDS 1 e
  HGETEX h PERSIST FIELDS 1 e; HEXPIRE h 0 FIELDS 1 y; HGETDEL h FIELDS 2 x none; HSET line\nfeed a 1; HDEL h e c|d
  SET s 1; SET s 2; MSET s 3 t 1; GETSET s 4; SETEX s 100 5; APPEND s x; RPUSH l a; SET l 1; SADD m a; SUNIONSTORE s m; SUNIONSTORE s m
  RENAME t s; SET t 1; COPY t m REPLACE; ZADD z 1 a; ZUNIONSTORE m 1 z; ZRANGESTORE t z 0 -1; SORT z ALPHA STORE t; SET b 1; BITOP NOT t b`
  .trim()
  .split(/; |\n {2}/)
  .map((line) => line.split(" "));

async function eventsOf(server: Server, flags: string): Promise<string[]> {
  const events: string[] = [];
  const socket = connect(server.port, "127.0.0.1");
  onTestFinished(() => void socket.destroy());
  const reader = respReader("latin1", (reply) =>
    events.push((reply as string[]).slice(2).join(" ")),
  );
  socket.on("data", (bytes: Buffer) => reader.feed(bytes));
  socket.write(encodeCommands([["PSUBSCRIBE", "*"]]));
  await server.call("CONFIG", "SET", "notify-keyspace-events", flags);
  await eventually(() => expect(events).toHaveLength(1));
  await server.ask([...REQUESTS, ["PUBLISH", "end", "end"]]);
  await eventually(() => expect(events.at(-1)).toBe("end end"));
  return [JSON.stringify(await server.call("CONFIG", "GET", "notify-keyspace-events")), ...events];
}

test.skipIf(missingRedis() !== null).each(["hSTIV", "KEAocSV"])(
  "with the flags %s",
  async (flags) => {
    const [redis, { target }] = await Promise.all([Server.start(), startTarget()]);
    const theirs = await eventsOf(redis, flags);
    expect(theirs.length).toBeGreaterThan(50);
    expect(await eventsOf(target, flags)).toEqual(theirs);
  },
);
