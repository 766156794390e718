/** Tests the cost of a rollback, and the cases that random requests rarely reach. */
import { KeyspaceError } from "@ferrite/storage";
import { describe, expect, it, vi } from "vitest";
import { CheckedValues } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { findText } from "../../../../storage/test/keyspace/keyspace-model.ts";
import { withoutCommand } from "../../../src/cluster/replica/safe-mode/logged-command.ts";
import { BatchKind } from "../../../src/engine/state-machine/batch.ts";
import { ColdMachine, transaction, transactionOf } from "./cold-machine.ts";
import { encodeWords } from "./random-workload.ts";

const MIB = 1024 * 1024;

function evaluate(node: ColdMachine, script: string): string {
  return node.apply([encodeWords(["EVAL", script, "0"])]);
}

/** Creates a node, runs the scripts on it, and then limits each request to 1 MiB of memory. */
function nodeAfter(...scripts: readonly string[]): ColdMachine {
  const node = new ColdMachine();
  for (const script of scripts) expect(evaluate(node, script)).not.toMatch(/^-/);
  node.machine.settings.change(["request-memory-limit", String(MIB)]);
  return node;
}

describe("the undo journal that is kept for rollbacks", () => {
  const MANY_KEYS = "for i = 1, 3000 do redis.call('SET', i, string.rep('v', 1000)) end";

  it("counts towards request-memory-limit", () => {
    const node = nodeAfter(MANY_KEYS);
    const before = node.machine.keyspace.stateHash();
    const lines = Array.from({ length: 3000 }, (_, at) => `SET ${at + 1} short`);
    expect(node.apply([transaction(...lines)])).toMatch(
      /^-EXECABORT .* raise request-memory-limit/,
    );
    expect(node.machine.keyspace.stateHash()).toBe(before);
  });

  it.each([
    ["a long string", "redis.call('SETRANGE', 'k', 8000000, 'x')", "DEL k"],
    [
      "a large hash",
      "for i = 1, 40000 do redis.call('HSET', 'k', i, string.rep('v', 100)) end",
      "DEL k",
    ],
    ["the only database", MANY_KEYS, "FLUSHDB"],
    [
      "one of two databases",
      `${MANY_KEYS} redis.call('SELECT', 1) redis.call('SET', 'k', 1)`,
      "FLUSHDB",
    ],
  ])("holds no copy of the data when a script deletes %s", (_name, fill, line) => {
    const node = nodeAfter(fill);
    const { keyspace } = node.machine;
    const before = keyspace.stateHash();
    const calls = `redis.call('${line.replace(" ", "', '")}') for i = 1, 100 do redis.call('INCR', 'n') end`;
    expect(evaluate(node, `${calls} redis.abort('no')`)).toContain("redis.abort: no");
    expect(keyspace.stateHash()).toBe(before);
    expect(evaluate(node, `${calls} return 1`)).toBe(":1\r\n");
    expect(keyspace.sizeOf(0)).toBe(1);
    keyspace.checkInvariants();
  });

  it("frees the keys of a synchronous FLUSHDB when the transaction commits", () => {
    const node = nodeAfter(`${MANY_KEYS} redis.call('SELECT', 1) redis.call('SET', 'k', 1)`);
    node.apply([transaction("FLUSHDB")]);
    expect(node.machine.keyspace.sizes.totalBytes).toBeLessThan(1000);
  });

  it.each([
    ["SETRANGE k 4000000 x", "SETBIT k 9 1"],
    ["SETRANGE k 4000000 x", "SETRANGE k 100 abc"],
    ["SETRANGE k 4000000 x", "BITFIELD k INCRBY u8 7 1 SET i16 30000000 5"],
    ["SETRANGE k 4000000 x;APPEND k grown", "APPEND k more"],
    ["SETRANGE k 4000000 x", "EXPIRE k 100"],
    ["BF.RESERVE k 0.01 2000000", "BF.MADD k a b"],
    ["CF.RESERVE k 2000000;CF.ADD k a", "CF.ADD k b"],
    ["CF.RESERVE k 2000000;CF.ADD k a", "CF.DEL k a"],
    ["CMS.INITBYDIM k 200000 4", "CMS.INCRBY k a 3"],
  ])(
    "holds only the changed bytes of a large value that is created by %s and modified by %s",
    (fill, line) => {
      const node = new ColdMachine();
      node.apply(fill.split(";"));
      node.machine.settings.change(["request-memory-limit", String(MIB)]);
      const { keyspace } = node.machine;
      const bufferOf = (): Buffer => keyspace.valueBuffer(findText(keyspace, "k", 0));
      const [buffer, before] = [bufferOf(), keyspace.stateHash()];
      const abort = encodeWords(["EVAL", "redis.abort('no')", "0"]);
      expect(node.apply([transactionOf([encodeWords(line.split(" ")), abort])])).toContain(
        "redis.abort: no",
      );
      expect(keyspace.stateHash()).toBe(before);
      expect(node.apply([transaction(line, "SET other 1")])).toMatch(/^\*2/);
      expect(bufferOf() === buffer).toBe(true);
    },
  );

  it("still rolls back a long string after changes whose total size exceeds the string's length", () => {
    const node = nodeAfter("redis.call('SET', 'k', string.rep('v', 100000))");
    const before = node.machine.keyspace.stateHash();
    const script =
      "for i = 1, 40 do redis.call('SETRANGE', 'k', i * 100, string.rep('w', 9000)) end";
    expect(evaluate(node, `${script} redis.abort('no')`)).toContain("redis.abort: no");
    expect(node.machine.keyspace.stateHash()).toBe(before);
  });
});

describe("a script", () => {
  it("keeps its writes after an error that the script itself raises", () => {
    const node = new ColdMachine();
    expect(evaluate(node, "redis.call('SET', 'k', 1) redis.call('LPOP', 'k')")).toMatch(
      /^-WRONGTYPE/,
    );
    expect(evaluate(node, "redis.call('INCR', 'k') error('no')")).toMatch(/^-ERR/);
    expect(evaluate(node, "return redis.call('GET', 'k')")).toBe("$1\r\n2\r\n");
  });

  it("stays in the script cache after it calls redis.abort", () => {
    const node = new ColdMachine();
    evaluate(node, "redis.abort('no')");
    expect(node.machine.scripts.cache.byText("redis.abort('no')")).toBeDefined();
  });

  it("may call redis.abort with a long message (which is truncated), an error reply, or no message", () => {
    const node = new ColdMachine();
    expect(evaluate(node, "redis.abort(string.rep('x', 70000))")).toMatch(/: x{65536} script/);
    expect(evaluate(node, "redis.abort(redis.error_reply('NO funds'))")).toContain(
      "abort: NO funds",
    );
    expect(evaluate(node, "redis.abort()")).toContain("no reason given");
  });

  it("keeps its writes when a limit stops it, and has no redis.abort, at the feature level of release 0.3.0", () => {
    const node = new ColdMachine(undefined, 11);
    expect(evaluate(node, "redis.call('SET', 'k', 1) return string.rep('x', 1e8)")).toMatch(
      /limit/,
    );
    expect(evaluate(node, "return {redis.call('GET', 'k'), type(redis.abort)}")).toBe(
      "*2\r\n$1\r\n1\r\n$3\r\nnil\r\n",
    );
    node.raiseLevel(12);
    expect(evaluate(node, "return type(redis.abort)")).toBe("$8\r\nfunction\r\n");
  });
});

it("a list survives when the transaction that would rename, read and delete it exceeds the work limit", () => {
  const node = nodeAfter("for i = 1, 100000 do redis.call('RPUSH', 'queue', i) end");
  node.machine.settings.change(["request-work-limit", "2"]);
  expect(node.apply([transaction("RENAME queue taken", "LRANGE taken 0 -1", "DEL taken")])).toMatch(
    /^-EXECABORT .* work limit/,
  );
  expect(findText(node.machine.keyspace, "queue", 0)).not.toBe(0);
});

it.each([
  ["the order of the script cache", "SET k 1"],
  ["a blocking command in the next transaction", "XREADGROUP GROUP g c BLOCK 0 STREAMS s >"],
])(
  "a script that is attempted and then skipped because of an unreadable value has no effect on %s",
  (_name, line) => {
    const script = "return redis.call('GET', 'lost')";
    const hashes = [true, false].map((hasTried) => {
      const node = new ColdMachine({
        sealed: () => undefined,
        read: () => {
          throw new KeyspaceError("COLD_UNREADABLE", "the value is corrupt");
        },
      });
      for (const each of [script, "return 1"]) evaluate(node, each);
      node.apply([`SET lost ${"v".repeat(1000)}`, "XGROUP CREATE s g $ MKSTREAM"]);
      node.moveToDisk("lost");
      const records = [encodeWords(["EVAL", script, "0"]), transaction(line)];
      const entry = node.entry(BatchKind.Commands, records);
      const listener = {
        awaitsValues: true,
        batch: () => null,
        commandThrew: (name: string) => expect.unreachable(`${name} threw`),
        expired: () => undefined,
        usersChanged: () => undefined,
        membersChanged: () => undefined,
      };
      if (hasTried) node.machine.apply(entry, listener);
      expect(node.machine.awaited?.command).toBe(hasTried ? 1 : undefined);
      node.machine.apply(withoutCommand(entry, 1), listener);
      expect(node.machine.waiting.clients.count).toBe(0);
      return node.machine.metadataHash();
    });
    expect(hashes[0]).toBe(hashes[1]);
  },
);

it.each([
  [12, true],
  [11, false],
])("at feature level %i, a renamed on-disk value stays on disk: %s", (level, staysCold) => {
  const node = new ColdMachine(undefined, level);
  node.apply([`SET from ${"v".repeat(300)} PX 5000`]);
  node.moveToDisk("from");
  node.apply([transaction("RENAME from to")]);
  const { keyspace } = node.machine;
  expect(keyspace.cold.isCold(findText(keyspace, "to", 0))).toBe(staysCold);
  expect(
    evaluate(node, "return {redis.call('GETRANGE', 'to', -1, -1), redis.call('PTTL', 'to')}"),
  ).toBe("*2\r\n$1\r\nv\r\n:5000\r\n");
  keyspace.checkInvariants();
});

it("a script is rolled back completely when its COPY cannot read the source value from disk", () => {
  const values = new CheckedValues();
  const node = new ColdMachine(values);
  node.apply([`SET from ${"v".repeat(300)} PX 5000`]);
  node.moveToDisk("from");
  const before = node.machine.keyspace.stateHash();
  vi.spyOn(values, "read").mockImplementation(() => {
    throw new KeyspaceError("COLD_UNREADABLE", "planned");
  });
  expect(() =>
    evaluate(node, "redis.call('SET', 'k', 1) redis.call('COPY', 'from', 'to')"),
  ).toThrow("planned");
  expect(node.machine.keyspace.stateHash()).toBe(before);
  node.machine.keyspace.checkInvariants();
});
