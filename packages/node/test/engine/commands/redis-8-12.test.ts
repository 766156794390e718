/** The commands of Redis 8.10 and 8.12. No server of these versions is available to the tests, so they state the expected replies. */
import { beforeEach, describe, expect, it } from "vitest";
import { Prng } from "../../../../../test/compat/prng.ts";
import { scaled } from "../../../../../test/depth.ts";
import { KeyspaceClient, type Answer } from "./keyspace-client.ts";

let nowMs: number;
let node: KeyspaceClient;
beforeEach(() => {
  nowMs = 1_000_000;
  node = new KeyspaceClient({ nowMs: () => nowMs });
});

const ask = (...lines: string[]): Answer[] => lines.map((line) => node.ask(line));
const sorted = (line: string): string[] => (node.ask(line) as string[]).toSorted();

describe("A set with expiring members", () => {
  it("follows the conditions of SEXPIRE and SADDEX, and disappears with its last member", () => {
    expect(
      ask(
        "SADDEX s EX 10 MEMBERS 2 a b",
        "SADD s a c",
        "STTL s MEMBERS 3 a c none",
        "SEXPIRE s 5 GT MEMBERS 2 a c",
        "SEXPIRE s 20 NX MEMBERS 2 a c",
        "SPERSIST s MEMBERS 2 b none",
        "SEXPIRE s 0 MEMBERS 1 b",
      ).slice(1),
    ).toEqual([1, [10, -1, -2], [0, 0], [0, 1], [1, -2], [2]]);
    nowMs += 10_001;
    expect(ask("SMEMBERS s", "SCARD s", "SISMEMBER s a", "SPOP s", "EXISTS s")).toEqual([
      ["c"],
      1,
      0,
      "c",
      0,
    ]);
  });

  it.each([8, 600])(
    "behaves like a model under random commands, with up to %i members",
    (range) => {
      for (let seed = 1; seed <= scaled(4); seed++) {
        const random = new Prng(seed);
        const model = {
          a: new Map<string, number>(),
          b: new Map<string, number>(),
          c: new Map<string, number>(),
        };
        const key = () => random.pick(["a", "b", "c"] as const);
        const member = () => (seed % 2 === 0 ? "m" : "") + String(random.below(range));
        node.ask("FLUSHALL");
        for (let step = 0; step < 500; step++) {
          nowMs += random.below(6);
          for (const set of Object.values(model))
            for (const [name, atMs] of set) if (atMs < nowMs) set.delete(name);
          const [one, other, target, name] = [key(), key(), key(), member()];
          const [set, second] = [model[one], model[other]];
          const some = [...new Set(Array.from({ length: 1 + random.below(range / 2) }, member))];
          const listed = `MEMBERS ${some.length} ${some.join(" ")}`;
          const atMs = nowMs + 1 + random.below(150);
          const store = (command: string, entries: Iterable<readonly [string, number]>) => {
            model[target] = new Map(entries);
            expect(node.ask(`${command} ${target} ${one} ${other}`)).toBe(model[target].size);
          };
          random.pick([
            () => {
              expect(node.ask(`SADD ${one} ${some.join(" ")}`)).toBe(
                some.filter((each) => !set.has(each)).length,
              );
              for (const each of some) set.getOrInsert(each, Infinity);
            },
            () => {
              node.ask(`SADDEX ${one} PXAT ${atMs} ${listed}`);
              for (const each of some) set.set(each, atMs);
            },
            () => {
              expect(node.ask(`SPEXPIREAT ${one} ${atMs} ${listed}`)).toEqual(
                some.map((each) => (set.has(each) ? 1 : -2)),
              );
              for (const each of some) if (set.has(each)) set.set(each, atMs);
            },
            () => {
              node.ask(`SPERSIST ${one} ${listed}`);
              for (const each of some) if (set.has(each)) set.set(each, Infinity);
            },
            () =>
              expect(node.ask(`SREM ${one} ${some.join(" ")}`)).toBe(
                some.filter((each) => set.delete(each)).length,
              ),
            () => {
              for (const each of node.ask(
                `SPOP ${one} ${random.pick([1, 3, range / 4])}`,
              ) as string[])
                expect(set.delete(each)).toBe(true);
            },
            () => {
              if (second.has(name)) return;
              expect(node.ask(`SMOVE ${one} ${other} ${name}`)).toBe(Number(set.has(name)));
              if (set.has(name)) second.set(name, set.get(name)!);
              set.delete(name);
            },
            () =>
              store(
                "SUNIONSTORE",
                [...set, ...second].map(([each]) => [
                  each,
                  Math.max(set.get(each) ?? 0, second.get(each) ?? 0),
                ]),
              ),
            () =>
              store(
                "SINTERSTORE",
                [...set]
                  .filter(([each]) => second.has(each))
                  .map(([each, ms]) => [each, Math.min(ms, second.get(each)!)]),
              ),
            () =>
              store(
                "SDIFFSTORE",
                [...set].filter(([each]) => !second.has(each)),
              ),
            () => {
              if (set.size === 0) return;
              const payload = Buffer.from(node.ask(`DUMP ${one}`) as string, "latin1");
              expect(node.send(["RESTORE", target, "0", payload, "REPLACE"])).toBe("OK");
              model[target] = new Map(set);
            },
            () => {
              const [mine, theirs] = [new Set(set.keys()), new Set(second.keys())];
              expect(
                ask(
                  `SUNIONCARD 2 ${one} ${other}`,
                  `SDIFFCARD 2 ${one} ${other}`,
                  `SINTERCARD 2 ${one} ${other}`,
                ),
              ).toEqual([
                mine.union(theirs).size,
                mine.difference(theirs).size,
                mine.intersection(theirs).size,
              ]);
            },
          ])();
          const now = model[one];
          const names = [...now.keys()].toSorted();
          const context = `seed ${seed}, step ${step}`;
          expect([sorted(`SMEMBERS ${one}`), node.ask(`SCARD ${one}`)], context).toEqual([
            names,
            now.size,
          ]);
          expect(sorted(`SRANDMEMBER ${one} ${range}`), context).toEqual(names);
          const times = some.map((each) =>
            now.get(each) === Infinity ? -1 : (now.get(each) ?? -2),
          );
          expect(node.ask(`SPEXPIRETIME ${one} ${listed}`), context).toEqual(times);
        }
      }
    },
  );
});

it("LMOVEM moves a batch one by one or in bulk, and EXACTLY moves all of it or nothing", () => {
  ask("RPUSH from a b c d e");
  ask(
    "LMOVEM from obo LEFT LEFT COUNT 2 OBO",
    "LMOVEM from bulk LEFT LEFT COUNT 2 BULK",
    "LMOVEM from bulk LEFT LEFT EXACTLY 2 BULK",
  );
  expect(ask("LRANGE from 0 -1", "LRANGE obo 0 -1", "LRANGE bulk 0 -1")).toEqual([
    ["e"],
    ["b", "a"],
    ["c", "d"],
  ]);
});

it("ZMOVE and ZMOVEMEMBER move members with their scores, and change nothing if the destination has another type", () => {
  ask("ZADD from 1 a 2 b 3 c 4 d 5 e", "SET text 1");
  expect(node.ask("ZMOVE from text MIN")).toContain("WRONGTYPE");
  ask(
    "ZMOVE from to MAX",
    "ZMOVE from to BYSCORE (1 3 COUNT 1",
    "ZMOVEMEMBER from to MEMBERS 2 d none",
  );
  expect(ask("ZRANGE from 0 -1", "ZRANGE to 0 -1 WITHSCORES")).toEqual([
    ["a", "c"],
    ["b", "2", "d", "4", "e", "5"],
  ]);
});

it("MAXCOUNT limits a read over all its streams, and a group delivers only what it returns", () => {
  for (const key of ["a", "b"])
    ask(`XADD ${key} 1-0 f v`, `XADD ${key} 2-0 f v`, `XGROUP CREATE ${key} g 0`);
  const streams = node.ask("XREADGROUP GROUP g c MAXCOUNT 3 STREAMS a b > >") as [
    string,
    Answer[],
  ][];
  expect(streams.map(([key, entries]) => [key, entries.length])).toEqual([
    ["a", 2],
    ["b", 1],
  ]);
  expect((node.ask("XPENDING b g") as Answer[])[0]).toBe(1);
});

it("the mark of BLESS survives SET, RENAME and COPY, and ends with DEL, RESTORE and a flush", () => {
  const marked = (): string[] =>
    ((node.ask("BLESS SCAN 0 NO-EVICT COUNT 100") as Answer[])[1] as string[]).toSorted();
  ask(
    "SET a 1",
    "BLESS SET a NO-EVICT",
    "SET a 2",
    "RENAME a b",
    "COPY b c",
    "COPY b d",
    "COPY b e",
    "SET a 3",
  );
  expect(marked()).toEqual(["b", "c", "d", "e"]);
  node.send(["RESTORE", "c", "0", Buffer.from(node.ask("DUMP b") as string, "latin1"), "REPLACE"]);
  ask("DEL d", "SET d 1", "RENAME a e");
  expect(marked()).toEqual(["b"]);
  ask("FLUSHDB", "SET b 1");
  expect(marked()).toEqual([]);
});
