/** `ferrite import --dry-run` reports the same result as a real import, and writes nothing. */
import { createWriteStream } from "node:fs";
import { join } from "node:path";
import { pipeline } from "node:stream/promises";
import { Readable } from "node:stream";
import { ValueOutput } from "@ferrite/node/rdb";
import { rdbPieces, type WrittenKey } from "../../../node/test/engine/rdb/rdb-pieces.ts";
import { afterAll, beforeAll, beforeEach, expect, it } from "vitest";
import { freePorts } from "../../../../test/e2e/harness/free-ports.ts";
import { NodeSession } from "../../src/connection/node-session.ts";
import { OneNode } from "../user/one-node.ts";

const MEBIBYTE = 1024 * 1024;
let node: OneNode;
let session: NodeSession;

beforeAll(async () => {
  node = await OneNode.start(() => Promise.resolve({ "proto-max-bulk-len": "2mb" }));
  const address = { host: "127.0.0.1", port: Number(node.port) };
  session = new NodeSession(address, { tls: null, timeoutMs: 60_000 });
});
afterAll(async () => {
  session.close();
  await node.stop();
});
beforeEach(async () => {
  await session.ask([
    ["FLUSHALL"],
    ["FUNCTION", "FLUSH"],
    ["MSET", "same", "1", "other", "1"],
    ["FUNCTION", "LOAD", library("old", "f").code],
  ]);
});

function library(name: string, functionName: string): { readonly code: Buffer } {
  return {
    code: Buffer.from(
      `#!lua name=${name}\nredis.register_function('${functionName}', function() end)`,
    ),
  };
}

function string(name: string, value: string): WrittenKey {
  return { name: Buffer.from(name), value: Buffer.from(value), expireAtMs: null };
}

/** Builds a key whose value is an RDB-encoded collection. `type` is 1 for a list and 2 for a set. */
function collection(name: string, type: number, ...elements: string[]): WrittenKey {
  const output = new ValueOutput();
  output.byte(type);
  output.length(elements.length);
  for (const element of elements) output.string(Buffer.from(element));
  return { name: Buffer.from(name), value: null, encoded: output.bytes, expireAtMs: null };
}

async function fileOf(contents: readonly object[]): Promise<string> {
  const path = join(node.directory, "dump.rdb");
  await pipeline(rdbPieces(Readable.from(contents), new Map()), createWriteStream(path));
  return path;
}

it.each([
  [
    "new and equal keys",
    [string("new", "1"), string("same", "1"), collection("l", 1, "a")],
    [],
    0,
    '"unchanged":1',
  ],
  ["a conflict", [string("other", "2"), collection("same", 1, "a")], [], 2, '"keys":["\\"other'],
  ["a replaced key", [string("other", "2")], ["--on-conflict", "replace"], 0, '"written":1'],
  [
    "a value that RESTORE refuses",
    [collection("twice", 2, "a", "a")],
    [],
    1,
    'key "twice": Bad data format',
  ],
  [
    "an element above the node's limit",
    [collection("long", 1, "x".repeat(3 * MEBIBYTE))],
    [],
    1,
    'key "long": it has a part of 3145728 bytes; raise proto-max-bulk-len',
  ],
  [
    "an equal library and a new one",
    [library("old", "f"), library("new", "g")],
    [],
    0,
    '"libraries":1',
  ],
  ["a function name that is taken", [library("new", "f")], [], 2, '"functions":1'],
  ["a library that does not compile", [library("new", "'")], [], 2, '"functions":1'],
])(
  "a dry run writes nothing and reports the same result as the real import, given %s",
  async (_, contents, options, code, part) => {
    const words = ["import", await fileOf(contents), "--port", node.port, "--json", ...options];
    const state = (): Promise<unknown> =>
      session.ask([["DBSIZE"], ["GET", "other"], ["FUNCTION", "LIST"]]);
    const before = await state();
    const dry = await node.run([...words, "--dry-run"]);
    expect(await state()).toEqual(before);
    const real = await node.run(words);
    expect([dry.code, real.code]).toEqual([code, code]);
    expect(dry.printed).toEqual(real.printed);
    for (const { printed, errors } of [dry, real])
      expect(printed.join("") + errors).toContain(part);
  },
);

it("a dry run checks the file even if no cluster is reachable, and warns that it assumes an empty cluster", async () => {
  const [port] = await freePorts(1);
  const words = ["import", await fileOf([string("other", "2")]), "--dry-run", "--port", `${port}`];
  const { code, printed, errors } = await node.run(words);
  expect([code, printed]).toEqual([0, ["1 key would be written"]]);
  expect(errors).toContain("the dry run assumes an empty cluster");
});
