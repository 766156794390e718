/**
 * Sends the same monitoring and administration commands to redis-server and to Ferrite, and compares the replies. Both servers are
 * configured with a single database.
 */
import { parseConfig } from "@ferrite/node/config";
import { Settings } from "@ferrite/node/simulation";
import { expect, test } from "vitest";
import type { SettingsView } from "../../packages/node/src/config/settings-view.ts";
import { startTestServer } from "../../packages/node/test/server/redis/support/test-server.ts";
import { missingRedis, startRedis } from "./redis-server.ts";
import { encodeWords } from "./requests.ts";
import { SocketTarget } from "./socket-target.ts";
import type { Session } from "./target.ts";

const missing = missingRedis();

/** Inline requests, separated by newlines or `|`. */
const REQUESTS = `
SLOWLOG GET -2|SLOWLOG GET x|SLOWLOG GET 1 2|SLOWLOG|SLOWLOG NOSUCH|SLOWLOG LEN 1|SLOWLOG HELP|slowlog get 0|SLOWLOG RESET
LATENCY|LATENCY LATEST|LATENCY LATEST x|LATENCY HISTORY|LATENCY HISTORY nosuch|LATENCY GRAPH nosuch|LATENCY HELP|LATENCY foo
LATENCY RESET|LATENCY RESET a b|LATENCY HISTOGRAM nosuch|LATENCY GRAPH
CLIENT PAUSE|CLIENT PAUSE x|CLIENT PAUSE -1|CLIENT PAUSE 1 foo|CLIENT PAUSE x foo|CLIENT PAUSE 1 WRITE x|CLIENT PAUSE 1 write
CLIENT PAUSE 0|CLIENT PAUSE 99999999999999999999|CLIENT UNPAUSE x|CLIENT UNPAUSE|CLIENT NO-EVICT x
MONITOR x|ROLE x|LASTSAVE x|SAVE x|BGSAVE foo|BGSAVE SCHEDULE x|BGREWRITEAOF x
SHUTDOWN foo|SHUTDOWN SAVE NOSAVE|SHUTDOWN ABORT|SHUTDOWN ABORT NOW|SHUTDOWN NOW FORCE x
SWAPDB|SWAPDB 0 0|SWAPDB 1 1|SWAPDB 0 1|SWAPDB 1 0|SWAPDB 0 16|SWAPDB -1 0|SWAPDB x 0|SWAPDB 0 x|SWAPDB x x|SWAPDB 0 4294967296
MOVE k|MOVE k 0|MOVE k 1|MOVE k x|MOVE k -1|MOVE k 4294967296
MEMORY PURGE|MEMORY HELP|MEMORY DOCTOR x|MEMORY MALLOC-STATS x|MODULE LIST x|MODULE|MODULE LOAD|MODULE UNLOAD
LOLWUT VERSION x|LOLWUT VERSION 5 x|INFO nosuch|CONFIG SET slowlog-log-slower-than -2|CONFIG SET slowlog-max-len -1
CONFIG SET latency-monitor-threshold x|CONFIG GET latency-tracking|CONFIG GET slowlog-max-len|CONFIG GET latency-tracking-info-percentiles|CONFIG SET latency-tracking x
DEBUG|DEBUG NOSUCH|DEBUG SLEEP|DEBUG SLEEP 0|DEBUG SLEEP x|DEBUG ERROR|DEBUG RELOAD x|DEBUG OBJECT nosuch|DEBUG DIGEST x
DEBUG PROTOCOL string|DEBUG PROTOCOL Integer|DEBUG PROTOCOL double|DEBUG PROTOCOL bignum|DEBUG PROTOCOL null|DEBUG PROTOCOL array
DEBUG PROTOCOL set|DEBUG PROTOCOL map|DEBUG PROTOCOL attrib|DEBUG PROTOCOL push|DEBUG PROTOCOL verbatim|DEBUG PROTOCOL true
DEBUG PROTOCOL false|DEBUG PROTOCOL x|DEBUG PROTOCOL|DEBUG QUICKLIST-PACKED-THRESHOLD 1b|DEBUG SET-ACTIVE-EXPIRE 1|DEBUG DIGEST|DEBUG DIGEST-VALUE nosuch|DEBUG DIGEST-VALUE
`
  .trim()
  .split(/[\n|]/);

const CONTENTS = `
SET s value|SET n 12|SET old x EX 100000|RPUSH l a b c 1|SADD t 1 2 3|SADD u a b|HSET h f v g 2
ZADD z 1 a 2.5 b -inf c 3e20 d 0.1 e|XADD x 1-1 a b c d|XADD x 5-0 q w|SETBIT b 1000 1|PFADD p a b c|GEOADD g 13.361389 38.115556 P
DEBUG DIGEST|DEBUG DIGEST-VALUE s n old l t u h z x b p g nosuch|DEL x|DEBUG DIGEST|FLUSHALL|DEBUG DIGEST
`
  .trim()
  .split(/[\n|]/);

function settingsWithDebug(): Partial<SettingsView> {
  const flag = { flag: "--enable-debug-command", name: "enable-debug-command", value: "yes" };
  const host = { hostname: "x", workingDirectory: "/", isTerminal: false };
  const settings = new Settings(parseConfig({ environment: {}, flags: [flag] }, host).config);
  return {
    get: (name) => settings.get(name),
    match: (patterns) => settings.match(patterns),
    set: (pairs) => settings.set(pairs),
  };
}

async function transcript(session: Session, lines: readonly string[]): Promise<string[]> {
  const replies: string[] = [];
  for (const line of lines) {
    const [reply] = await session.exchange([encodeWords(line.split(" "))]);
    replies.push(`${line} => ${reply.toString("latin1")}`);
  }
  return replies;
}

test.skipIf(missing !== null).each([2, 3] as const)(
  "redis-server and Ferrite give the same replies to monitoring commands in RESP%d, and the same DEBUG DIGEST for the same data",
  async (protocol) => {
    const redis = await startRedis(0, null, ["--enable-debug-command", "yes"]);
    try {
      const ours = await startTestServer({ settings: settingsWithDebug() });
      const target = new SocketTarget("ferrite", { host: "127.0.0.1", port: ours.port });
      const theirSession = await redis.target.open(protocol);
      const ourSession = await target.open(protocol);
      for (const lines of [REQUESTS, CONTENTS]) {
        const theirs = await transcript(theirSession, lines);
        expect(await transcript(ourSession, lines)).toEqual(theirs);
      }
      await theirSession.close();
      await ourSession.close();
    } finally {
      await redis.stop();
    }
  },
);
