/**
 * Applies the same Raft log entries to three nodes: one keeps all values in memory, one moves values to disk and waits for them,
 * and one also moves values to disk but restarts and has no clients.
 */
import * as fc from "fast-check";
import { expect, it } from "vitest";
import { scaled } from "../../../../../test/depth.ts";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { inDatabase } from "../../../src/engine/state-machine/command-record.ts";
import { ColdMachine, request, transaction } from "./cold-machine.ts";
import { WaitingMachine } from "./waiting-machine.ts";

function words(count: number, word: (at: number) => string): string {
  return Array.from({ length: count }, (_, at) => word(at)).join(" ");
}

const PAD = "p".repeat(150);

/**
 * Command templates for each kind of value. `A` and `B` stand for the two keys of that kind, `N` for a number below 100, and `ANY`
 * for any key.
 */
const COMMANDS: Readonly<Record<string, readonly string[]>> = {
  string: [
    `SET A ${"s".repeat(300)}N`,
    `SET A ${"t".repeat(17_000)}N KEEPTTL GET`,
    ..."APPEND A N;SETRANGE A N N;SETBIT A N 1;BITOP XOR A A B;GETDEL A;GETEX A PX N1".split(";"),
    ..."BITFIELD A INCRBY u8 N 1;SET A N IFEQ N;GETRANGE A N -1;LCS A B LEN".split(";"),
  ],
  list: [
    `RPUSH A ${words(60, (at) => `element${at}`)}`,
    ..."LPUSH A N;RPOP A 3;LSET A 7 N;LTRIM A 1 -2;LREM A 0 elementN;LMOVE A B LEFT RIGHT".split(
      ";",
    ),
    ..."LMOVE A A RIGHT LEFT;LINSERT A BEFORE elementN N;SORT A ALPHA STORE B;LPOS A N".split(";"),
    `RPUSH A ${"long".repeat(3000)}`,
    "SORT A BY nosort GET string0 GET hash*->fieldN STORE B",
  ],
  set: [
    `SADD A ${words(60, (at) => `member${at}`)}`,
    ..."SADD A N;SREM A memberN;SPOP A 2;SMOVE A B memberN;SUNIONSTORE A A B".split(";"),
    `SADD A ${"long".repeat(30)}`,
  ],
  integers: [
    `SADD A ${words(150, String)}`,
    ..."SADD A N000000;SADD A textN;SREM A N;SDIFFSTORE B A B;SINTERCARD 2 A B".split(";"),
  ],
  hash: [
    `HSET A ${words(40, (at) => `field${at} ${at}`)}`,
    ..."HSET A fieldN N;HDEL A fieldN;HINCRBY A fieldN 1;HGETDEL A FIELDS 1 fieldN".split(";"),
    ..."HPEXPIRE A N1 FIELDS 1 fieldN;HINCRBYFLOAT A fieldN 0.5;HGETALL A".split(";"),
  ],
  sorted: [
    `ZADD A ${words(50, (at) => `${at} member${at}`)}`,
    ..."ZINCRBY A N memberN;ZADD A N member3;ZPOPMIN A;ZREMRANGEBYSCORE A N N".split(";"),
    ..."ZUNIONSTORE A 2 A B;ZRANGESTORE B A 0 N;ZRANGEBYSCORE A 0 N;ZCOUNT A 0 N".split(";"),
    "GEOSEARCH A FROMLONLAT 0 0 BYRADIUS N km",
  ],
  json: [
    `JSON.SET A $ {"text":"${"j".repeat(300)}","count":1,"items":[]}`,
    ..."JSON.NUMINCRBY A $.count N;JSON.ARRAPPEND A $.items N;JSON.DEL A $.items[0]".split(";"),
    'JSON.MERGE A $ {"count":N}',
  ],
  queue: [
    `RPUSH A ${words(250, (at) => `${PAD}${at}`)}`,
    ..."LPUSH A N;RPUSH A N;RPOP A N;LPOP A;LSET A N N;LTRIM A N -1;LTRIM A 0 1N;LINDEX A 1N".split(
      ";",
    ),
    ...`LREM A 0 ${PAD}N;LINSERT A AFTER ${PAD}1N N;LMOVE A B LEFT RIGHT;LRANGE A N 1N`.split(";"),
  ],
  members: [
    `SADD A ${words(250, (at) => `${PAD}${at}`)}`,
    ...`SADD A N;SREM A ${PAD}N;SPOP A N;SMOVE A B ${PAD}N;SINTERCARD 2 A B`.split(";"),
    ..."SINTERSTORE A A B;SDIFFSTORE B A B;SSCAN A N000000;SRANDMEMBER A 3".split(";"),
  ],
  session: [
    `HSET A ${words(150, (at) => `field${at} ${PAD}${at}`)}`,
    ..."HSET A fieldN N;HDEL A fieldN;HPEXPIRE A N1 FIELDS 2 fieldN field1N;HGETALL A".split(";"),
    ..."HPERSIST A FIELDS 1 fieldN;HLEN A;HSCAN A N000000;HRANDFIELD A 2".split(";"),
    `HSET A fieldN ${"long".repeat(5000)}`,
  ],
  ranking: [
    `ZADD A ${words(200, (at) => `${at % 100} ${PAD}${at}`)}`,
    ...`ZINCRBY A N ${PAD}N;ZPOPMAX A N;ZREMRANGEBYRANK A N 1N;ZRANK A ${PAD}N`.split(";"),
    ..."ZRANGE A N 1N REV;ZINTERSTORE A 2 A B;ZRANGESTORE B A 0 1N;ZADD A N N".split(";"),
  ],
  stream: [
    "EVAL for\tat=1,40\tdo\tredis.pcall('XADD',KEYS[1],at,'body',string.rep('b',900))end 1 A",
    ...`XADD A N-* body ${PAD};XDEL A N;XTRIM A MINID N;XTRIM A MAXLEN ~ N;XRANGE A N +`.split(";"),
    ..."XGROUP CREATE A g 0;XREADGROUP GROUP g c COUNT N STREAMS A >;XREVRANGE A N -".split(";"),
    ..."XAUTOCLAIM A g d 0 N;XACKDEL A g IDS 1 N;XINFO STREAM A FULL".split(";"),
  ],
  counter: [`PFADD A ${words(200, (at) => `N:${at}`)}`, "PFADD A N", "PFMERGE A B", "PFCOUNT A B"],
};
const KEYS = Object.keys(COMMANDS).flatMap((name) => [`${name}0`, `${name}1`]);
const GENERIC = (
  "RENAME A B;RENAME A ANY;COPY A B REPLACE;COPY A A DB 1 REPLACE;MOVE A 1;PEXPIRE A N1;PERSIST A;" +
  "UNLINK A;SWAPDB 0 1;FLUSHDB ASYNC;RESTORE A 0 invalid REPLACE;OBJECT ENCODING A"
).split(";");

const lines = fc
  .record({
    type: fc.constantFrom(...Object.keys(COMMANDS)),
    pick: fc.nat(1000),
    first: fc.nat(1),
    number: fc.nat(99),
  })
  .map(({ type, pick, first, number }) => {
    const all = pick % 5 === 0 ? GENERIC : [COMMANDS[type][0], ...COMMANDS[type]];
    const [name, ...rest] = all[Math.floor(pick / 5) % all.length].split(" ");
    const keys: Record<string, string | undefined> = {
      A: type + first,
      B: type + (1 - first),
      ANY: KEYS[number % KEYS.length],
    };
    const given = rest.map(
      (word) => keys[word] ?? word.replace(/(?<![A-Z])N(?![A-Z])/, `${number}`),
    );
    return [name, ...given].join(" ");
  });

/** Wraps the command in a script, so that every node runs it. Outside a script, a read runs only on the client's own node. */
function script(line: string): Buffer {
  const keys = [String(KEYS.length), ...KEYS];
  return encodeRequest(["EVAL", "return redis.pcall(unpack(ARGV))", ...keys, ...line.split(" ")]);
}

const records = fc.oneof(
  { weight: 4, arbitrary: lines.map(request) },
  { weight: 2, arbitrary: lines.map(script) },
  { weight: 1, arbitrary: lines.map((line) => inDatabase(1, request(line))) },
  { weight: 2, arbitrary: fc.array(lines, { maxLength: 3 }).map((all) => transaction(...all)) },
);

const steps = fc.record({
  records: fc.array(records, { minLength: 1, maxLength: 4 }),
  spilled: fc.subarray(KEYS),
  range: fc.record({
    from: fc.constantFrom(0, 0, 5, 100),
    to: fc.constantFrom(8, 150, 1000, 1000),
  }),
  compacts: fc.nat(4).map((number) => number === 0),
  database: fc.constantFrom(0, 0, 0, 1),
  seals: fc.boolean(),
  restarts: fc.nat(6).map((number) => number === 0),
  passedMs: fc.nat(200),
});

const FILL = KEYS.map((key) => COMMANDS[key.slice(0, -1)][0].replace(" A ", ` ${key} `));
const DUMPS = [0, 1].flatMap((at) => KEYS.map((key) => inDatabase(at, script(`DUMP ${key}`))));

it("a node gives the same replies whether its values are in memory or on disk, and makes no disk read that it had not planned for", async () => {
  let [coldSteps, pageSteps] = [0, 0];
  const property = fc.property(fc.array(steps, { minLength: 10, maxLength: 30 }), (all) => {
    const [plain, tiered, follower] = [new ColdMachine(), new WaitingMachine(), new ColdMachine()];
    for (const node of [plain, tiered, follower]) node.apply(FILL);
    for (const step of all) {
      for (const node of [tiered, follower]) {
        node.spill(step.spilled, { compacts: step.compacts }, step.database, step.range);
        expect(node.unforeseenReads).toBe(0);
        if (step.seals) node.machine.keyspace.cold.segments.seal();
      }
      if (tiered.machine.keyspace.cold.pages.count > 0) pageSteps++;
      if (step.restarts) follower.restart();
      if (tiered.machine.keyspace.cold.segments.sealed.size > 0) coldSteps++;
      for (const node of [plain, tiered, follower]) node.timeMs += step.passedMs;
      expect(tiered.apply(step.records)).toBe(plain.apply(step.records));
      follower.apply(step.records, false);
      expect(follower.unforeseenReads).toBe(0);
      expect(follower.machine.stateHash()).toBe(tiered.machine.stateHash());
      const { sizes } = tiered.machine.keyspace;
      expect(follower.machine.keyspace.sizes.totalBytes).toBe(sizes.totalBytes);
    }
    expect(tiered.cold.tier.blockingReads).toBe(0);
    follower.machine.keyspace.checkInvariants();
    expect(follower.apply(DUMPS)).toBe(plain.apply(DUMPS));
  });
  await fc.assert(property, { numRuns: scaled(60), endOnFailure: true });
  expect(Math.min(coldSteps, pageSteps)).toBeGreaterThan(100);
});
