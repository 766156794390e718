import { describe, expect, it } from "vitest";
import { encodeWords } from "../../../../../../test/compat/requests.ts";
import type { AgreedSettings } from "../../../../src/engine/commands/agreed-settings.ts";
import { LEVEL_0_2, LEVEL_0_3, LEVEL_0_4 } from "../../../../src/engine/feature-level.ts";
import {
  MEMORY_ROOM_BYTES_MIN,
  dataBytesBelow,
  readCeiling,
  writeCeiling,
} from "../../../../src/engine/state-machine/budget/budget.ts";
import { UNCOUNTED_BYTES } from "../../../../src/engine/state-machine/scripts/scripts.ts";
import { Evaluator } from "../../commands/evaluator.ts";

const MIB = 1024 * 1024;
const TOO_MUCH_WORK =
  /^-ERR the request exceeds the work limit of 2 ms: its estimate is at least \d+ ms\. .*raise request-work-limit/;

/** Creates a node with a set `s` and a list `l`, each of 5,000 elements. */
function prepared(settings: Partial<AgreedSettings> = {}) {
  const node = new Evaluator({ nowMs: () => 1_800_000_000_000 });
  const run = (...words: string[]): string => node.run(encodeWords(words)).toString("latin1");
  run("EVAL", "for i = 1, 5000 do redis.call('SADD', 's', i) redis.call('RPUSH', 'l', 1) end", "0");
  const limit = (more: Partial<AgreedSettings>): void => {
    node.settings.current = { ...node.settings.current, ...more };
  };
  limit(settings);
  return { node, run, limit };
}

const library = (name: string, top: string): string =>
  `#!lua name=${name}\n${top}\nredis.register_function('${name}', function() return #kept end)`;

describe("A command", () => {
  it("is refused, and changes nothing, if it exceeds the work limit, but runs at a feature level that predates this limit", () => {
    const { node, run } = prepared({ workMsMax: 2 });
    const before = node.keyspace.stateHash();
    expect(run("SUNIONSTORE", "l", "s", "s")).toMatch(TOO_MUCH_WORK);
    expect(node.keyspace.stateHash()).toBe(before);
    node.featureLevel = LEVEL_0_2 - 1;
    expect(run("SUNIONSTORE", "l", "s", "s")).toBe(":5000\r\n");
  });

  it("is charged only for the part of a large key that it reads", () => {
    const { run, limit } = prepared();
    run("ZUNIONSTORE", "z", "1", "s");
    limit({ workMsMax: 2 });
    expect(run("ZRANGE", "z", "0", "0")).toBe("*1\r\n$1\r\n1\r\n");
    expect(run("ZRANGE", "z", "0", "-1")).toMatch(TOO_MUCH_WORK);
    expect(run("SINTER", "s", "s", "missing")).toBe("*0\r\n");
    expect(run("DEL", "z")).toBe(":1\r\n");
  });

  it.each([
    [LEVEL_0_3, 20, 5000, 5000],
    [LEVEL_0_3, 0, 5000, 5000],
    [LEVEL_0_3, 5000, 30, 30],
    [LEVEL_0_3, 5001, 30, 5001],
    [LEVEL_0_3, 6000, 7000, 7000],
    [LEVEL_0_2, 20, 5000, 20],
    [LEVEL_0_2, 6000, 5000, 6000],
    [LEVEL_0_2, 0, 5000, 5000],
    [LEVEL_0_2, -1, 5000, 5000],
  ])(
    "at feature level %i, with busy-reply-threshold %i and request-work-limit %i, has a work limit of %i ms",
    (level, busyReplyThresholdMs, workMsMax, limitMs) => {
      const { node, run } = prepared({ busyReplyThresholdMs, workMsMax });
      node.featureLevel = level;
      expect(run("SUNION", ...Array.from({ length: 20_000 }, () => "s"))).toContain(
        `limit of ${limitMs} ms`,
      );
    },
  );

  it("is refused if the values that it looks up by pattern exceed request-memory-limit", () => {
    const { run } = prepared({ requestMemoryBytesMax: MIB });
    run("SET", "v1", "x".repeat(1000));
    expect(run("SORT", "l", "GET", "v*", "STORE", "s")).toMatch(
      /limit of 1 MiB.*raise request-memory-limit/,
    );
    expect(run("SCARD", "s")).toBe(":5000\r\n");
  });

  it("such as KEYS is refused if matching its pattern against a long key would exceed the work limit", () => {
    const { run } = prepared();
    run("SET", "a".repeat(MIB), "1");
    expect(run("KEYS", `*${"a".repeat(4000)}b`)).toContain("raise request-work-limit");
  });

  it.each(["s", "l"])(
    "leaves the old value in place if it is a RESTORE that exceeds the work limit halfway (payload of key %s)",
    (key) => {
      const { node, run } = prepared();
      const payload = run("DUMP", key)
        .replace(/^\$\d+\r\n/, "")
        .slice(0, -2);
      run("SET", "old", "kept");
      node.settings.current = { ...node.settings.current, workMsMax: 1 };
      expect(run("RESTORE", "old", "0", payload, "REPLACE")).toContain("raise request-work-limit");
      expect(run("GET", "old")).toBe("$4\r\nkept\r\n");
      node.keyspace.checkInvariants();
    },
  );

  it("may allocate up to 16 MiB even if the data is already above the memory ceiling, but not more", () => {
    const { node, run } = prepared();
    node.ceilingBytes = 0;
    expect(run("SETRANGE", "a", String(MEMORY_ROOM_BYTES_MIN + 1), "x")).toMatch(
      /^-OOM .*17 MiB more, and 16 MiB.*raise maxmemory/,
    );
    expect(run("SETRANGE", "a", String(MIB), "x")).toBe(`:${MIB + 1}\r\n`);
  });
});

describe("A script", () => {
  it("cannot catch the work limit error with pcall, and keeps its earlier writes", () => {
    const { run } = prepared({ workMsMax: 2 });
    const script =
      "redis.call('SET', 'k', 1) while true do pcall(function() while true do end end) end";
    expect(run("EVAL", script, "0")).toContain("reached its limit (request-work-limit)");
    expect(run("EXISTS", "k")).toBe(":1\r\n");
  });

  it("is stopped by busy-reply-threshold at the feature level of release 0.2.0", () => {
    const { node, run } = prepared({ busyReplyThresholdMs: 2 });
    node.featureLevel = LEVEL_0_2;
    expect(run("EVAL", "while true do end", "0")).toMatch(/the work limit of 2 ms/);
  });

  it("is charged for a command before that command runs", () => {
    const { run } = prepared({ workMsMax: 2 });
    expect(run("EVAL", "redis.pcall('SUNIONSTORE', 'k', 's', 's')", "0")).toContain(
      "(request-work-limit)",
    );
    expect(run("EXISTS", "k")).toBe(":0\r\n");
  });

  it("obeys a lowered lua-step-limit only below feature level 12", () => {
    const script = "for i = 1, 6e6 do end return 1";
    const replyAt = (level: number, settings: Partial<AgreedSettings>): string => {
      const { node, run } = prepared(settings);
      node.featureLevel = level;
      return run("EVAL", script, "0");
    };
    expect(replyAt(LEVEL_0_3, {})).toBe(":1\r\n");
    expect(replyAt(LEVEL_0_3, { scriptStepsMax: 1000 })).toContain("(interpreter steps)");
    expect(replyAt(LEVEL_0_4, { scriptStepsMax: 1000 })).toBe(":1\r\n");
  });

  it.each([
    "local t = {} for i = 1, 1e9 do t[i] = {} end",
    "local t = {} for i = 1, 1e9 do t[i] = redis.call('SMEMBERS', 's') end",
    "local s, t = ('x'):rep(1e5), {} for i = 1, 100 do t[i] = s end return t",
    "local s, t = ('x'):rep(1e5), {} for i = 1, 100 do t[i] = s end redis.call('DEL', unpack(t))",
  ])("stops at the memory limit: %s", (script) => {
    expect(prepared({ requestMemoryBytesMax: MIB }).run("EVAL", script, "0")).toContain(
      "(request-memory-limit)",
    );
  });

  it("is stopped before its writes grow the data beyond maxmemory", () => {
    const { node, run } = prepared();
    node.ceilingBytes = writeCeiling(32 * MIB, { processBytes: Infinity, heapBytes: 0 });
    const script = "local s = ('x'):rep(1e5) for i = 1, 1e9 do redis.call('SET', i, s) end";
    expect(run("EVAL", script, "0")).toContain("(maxmemory)");
    expect(node.keyspace.dataBytes).toBeGreaterThan(28 * MIB);
    expect(node.keyspace.dataBytes).toBeLessThan(32 * MIB);
  });
});

describe("The first script of a process", () => {
  const script = "return collectgarbage('count')";

  /** Runs the script twice, and returns the reply and the charged work of each run. */
  function firstRuns(featureLevel: number, isRestored: boolean) {
    const node = new Evaluator({ nowMs: () => 1_800_000_000_000 });
    const run = (...words: string[]): string => node.run(encodeWords(words)).toString("latin1");
    node.featureLevel = featureLevel;
    run("SCRIPT", "LOAD", script);
    if (isRestored) node.scripts.restore(node.scripts.record());
    return [1, 2].map(() => ({ reply: run("EVAL", script, "0"), workNs: node.budget.workNs }));
  }

  it.each([
    [LEVEL_0_3, false],
    [LEVEL_0_3, true],
    [LEVEL_0_2, true],
  ])(
    "is charged as much as the second script at feature level %i (after a restore from a snapshot: %s)",
    (level, isRestored) => {
      const [first, second] = firstRuns(level, isRestored);
      expect(first).toEqual(second);
    },
  );

  it("is charged more than the second script at the feature level of release 0.2.0 if no snapshot was restored, as in that release", () => {
    const [first, second] = firstRuns(LEVEL_0_2, false);
    expect(first.workNs).toBeGreaterThan(second.workNs);
  });
});

describe("A function library", () => {
  it.each(["local kept = { 1 }", "local kept = ('x'):rep(1e6):sub(1, 20)"])(
    "is charged the same for FCALL before and after a restore from a snapshot: %s",
    (top) => {
      const { node, run } = prepared();
      node.featureLevel = LEVEL_0_2 - 1;
      run("FUNCTION", "LOAD", library("f", top));
      node.featureLevel = LEVEL_0_2;
      const cost = () => [run("FCALL", "f", "0"), node.budget.workNs, node.budget.temporaryBytes];
      const first = cost();
      expect(first[0]).toMatch(/^:\d/);
      expect(cost()).toEqual(first);
      node.scripts.restore(node.scripts.record());
      expect(cost()).toEqual(first);
    },
  );

  it("is refused if loading it allocates more than lua-memory-limit", () => {
    const code = library("f", "local kept = { ('x'):rep(4e7), ('y'):rep(4e7) }");
    expect(prepared().run("FUNCTION", "LOAD", code)).toContain("lua-memory-limit");
  });

  it("counts towards the data size if its code is large", () => {
    const { node, run } = prepared();
    const { dataBytes } = node.keyspace;
    run("FUNCTION", "LOAD", library("small", ""));
    expect(node.keyspace.dataBytes).toBe(dataBytes);
    run("FUNCTION", "LOAD", library("large", "-".repeat(MIB)));
    expect(node.keyspace.dataBytes).toBeGreaterThan(UNCOUNTED_BYTES);
    node.ceilingBytes = UNCOUNTED_BYTES;
    expect(run("SCRIPT", "LOAD", "return 1")).toMatch(/^-OOM/);
    run("FUNCTION", "FLUSH");
    expect(node.keyspace.dataBytes).toBe(dataBytes);
  });
});

it("the memory ceilings for writes and reads are derived from maxmemory and the container's memory limit", () => {
  const pod = { processBytes: 1024 * MIB, heapBytes: 512 * MIB };
  const machine = { processBytes: 16_384 * MIB, heapBytes: 4096 * MIB };
  expect([writeCeiling(512 * MIB, pod), writeCeiling(0, pod), readCeiling(512 * MIB, pod)]).toEqual(
    [576 * MIB, 576 * MIB, 576 * MIB],
  );
  expect(writeCeiling(8192 * MIB, machine)).toBe(9216 * MIB);
  expect(readCeiling(512 * MIB, machine)).toBe(1024 * MIB);
  expect(dataBytesBelow(576 * MIB)).toBe(480 * MIB);
});
