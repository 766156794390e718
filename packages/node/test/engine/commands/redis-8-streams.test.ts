import { Keyspace } from "@ferrite/storage";
import { beforeEach, describe, expect, it } from "vitest";
import { snapshotOf } from "../../../../storage/test/keyspace/snapshot-taking.ts";
import { KeyspaceClient, type Answer } from "./keyspace-client.ts";

let nowMs: number;
let node: KeyspaceClient;
beforeEach(() => {
  nowMs = 1_000_000;
  node = new KeyspaceClient({ nowMs: () => nowMs });
});

function info(name: string): Answer {
  const fields = node.ask("XINFO STREAM s") as Answer[];
  return fields[fields.indexOf(name) + 1];
}

function restart(): void {
  const { evaluator } = node;
  const hash = evaluator.keyspace.stateHash();
  const { keyspace: old, segments: coldValues } = evaluator;
  evaluator.keyspace = new Keyspace({ hashSeed: old.hashSeed, coldValues });
  evaluator.keyspace.cold.segments.restore(old.cold.segments.record());
  const restoring = evaluator.keyspace.restore();
  restoring.write(snapshotOf(old));
  restoring.end();
  expect(evaluator.keyspace.stateHash()).toBe(hash);
}

describe("An idempotent XADD", () => {
  it("recognises a producer's repeated ID within the limits IDMP-DURATION and IDMP-MAXSIZE, even after a restart from a snapshot", () => {
    node.ask("XGROUP CREATE s g 0 MKSTREAM");
    node.ask("XCFGSET s IDMP-DURATION 2 IDMP-MAXSIZE 5");
    let known: { producer: string; id: number; atMs: number; entry: Answer }[] = [];
    let state = 1;
    const below = (limit: number): number => (state = (state * 48_271) % 0x7fffffff) % limit;
    let duplicates = 0;
    for (let step = 1; step <= 600; step++) {
      nowMs += below(60) === 0 ? 1900 : below(40);
      known = known.filter(({ atMs }) => nowMs - atMs <= 2000);
      const [producer, id] = ["1".repeat(1 + below(6)), below(12)];
      const own = known.filter((each) => each.producer === producer);
      const original = own.find((each) => each.id === id);
      const entry = node.ask(`XADD s IDMP ${producer} ${id} MAXLEN 3 * n ${step}`);
      expect(entry).toBe(original?.entry ?? info("last-generated-id"));
      if (original !== undefined) duplicates++;
      else
        known = [
          ...known.filter((each) => own.length < 5 || each !== own[0]),
          { producer, id, atMs: nowMs, entry },
        ];
      const producers = new Set(known.map((each) => each.producer)).size;
      expect(["entries-added", "iids-tracked", "pids-tracked"].map(info)).toEqual([
        step - duplicates,
        known.length,
        producers,
      ]);
      if (step % 100 === 0) restart();
    }
    expect(info("iids-duplicates")).toBe(duplicates);
    expect(duplicates).toBeGreaterThan(50);
  });

  it("frees the idempotency IDs of producers that have stopped writing", () => {
    for (let step = 0; step < 300; step++, nowMs += 30_000)
      node.ask(`XADD s IDMP p${step} i MAXLEN 0 * n 1`);
    expect(node.ask("MEMORY USAGE s")).toBeLessThan(2000);
  });

  it("with IDMPAUTO derives the idempotency ID from the fields, whatever their order", () => {
    const first = node.ask("XADD s IDMPAUTO p * a 1 b 2");
    expect(node.ask("XADD s IDMPAUTO p * b 2 a 1")).toBe(first);
    for (const fields of ["a 2 b 1", "1 a 2 b", "a 1 a 1", "b 2 b 2", "ab c", "a bc"])
      node.ask(`XADD s IDMPAUTO p * ${fields}`);
    expect(info("length")).toBe(7);
  });

  it("keeps the stream's expiry, and a copy of the stream has its own independent idempotency IDs", () => {
    node.ask("XADD s 1 n 0");
    node.ask("EXPIRE s 50");
    const first = node.ask("XADD s IDMP p i * n 1");
    expect(node.ask("TTL s")).toBe(50);
    node.ask("COPY s copy");
    node.ask("XCFGSET s IDMP-MAXSIZE 7");
    expect(node.ask("XADD s IDMP p i * n 1")).not.toBe(first);
    node.ask("DEL s");
    restart();
    expect(node.ask("XADD copy IDMP p i * n 1")).toBe(first);
  });

  it("accepts idempotency IDs of up to 1,024 bytes", () => {
    const id = "x".repeat(1024);
    for (const _ of [1, 2]) expect(node.ask(`XADD s IDMP ${id} ${id} * n 1`)).toBe("1000000-0");
    expect(node.ask(`XADD s IDMP p ${id}x * n 1`)).toBe(
      "-ERR the idempotent ID is longer than 1024 bytes",
    );
    expect(node.ask(`XADD s IDMPAUTO ${id}x * n 1`)).toBe(
      "-ERR the producer ID is longer than 1024 bytes",
    );
  });
});

it("XREADGROUP CLAIM returns the entries that have been idle longest, then new entries, and skips deleted entries", () => {
  for (const id of [1, 2, 3, 4, 5]) node.ask(`XADD s ${id} n ${id}`);
  node.ask("XGROUP CREATE s g 0");
  node.ask("XREADGROUP GROUP g first COUNT 3 STREAMS s >");
  node.ask("XCLAIM s g first 0 3 IDLE 500");
  node.ask("XDEL s 2");
  nowMs += 100;
  expect(node.ask("XREADGROUP GROUP g second COUNT 3 CLAIM 100 STREAMS s >")).toEqual([
    [
      "s",
      [
        ["3-0", ["n", "3"], 600, 2],
        ["1-0", ["n", "1"], 100, 1],
        ["4-0", ["n", "4"], 0, 0],
      ],
    ],
  ]);
  nowMs += 99;
  expect(node.ask("XREADGROUP GROUP g second CLAIM 100 STREAMS s >")).toEqual([
    ["s", [["5-0", ["n", "5"], 0, 0]]],
  ]);
  expect(node.ask("XREADGROUP GROUP g first STREAMS s >")).toBeNull();
  restart();
  expect(node.ask("XINFO CONSUMERS s g")).toEqual([
    ["name", "first", "pending", 1, "idle", 0, "inactive", 199],
    ["name", "second", "pending", 4, "idle", 0, "inactive", 0],
  ]);
});

it.each([
  ["'BLPOP', 'q', 0", "not allowed from script"],
  ["'BLMPOP', 0, 1, 'q', 'LEFT'", "not allowed with BLOCK option from scripts"],
  ["'XREADGROUP', 'GROUP', 'g', 'c', 'BLOCK', 1, 'CLAIM', 1, 'STREAMS', 's', '>'", "syntax error"],
])("Below feature level 10, a script that calls %s fails", (words, error) => {
  const old = new KeyspaceClient();
  old.evaluator.featureLevel = 9;
  expect(old.send(["EVAL", `return redis.call(${words})`, "0"])).toContain(error);
});

it("A consumer group redelivers entries in the order in which XNACK released them, even after a snapshot and in a copy of the stream", () => {
  for (let at = 1; at <= 300; at++) node.ask(`XADD s ${at}-0 n 1`);
  node.ask("XGROUP CREATE s g 0");
  node.ask("XREADGROUP GROUP g first STREAMS s >");
  expect(node.ask("XNACK s g FAIL IDS 3 200-0 7-0 300-0")).toBe(3);
  expect(node.ask("XGROUP DELCONSUMER s g first")).toBe(297);
  restart();
  node.ask("COPY s copy");
  for (const key of ["s", "copy"]) {
    const claimed = node.ask(`XREADGROUP GROUP g second CLAIM 60000 STREAMS ${key} >`);
    expect(JSON.stringify(claimed).match(/\d+-0/g)).toEqual(["200-0", "7-0", "300-0"]);
  }
});
