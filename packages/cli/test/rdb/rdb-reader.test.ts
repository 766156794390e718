import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { ByteSource, RdbError } from "../../src/rdb/byte-source.ts";
import { contentsOf, Crc64 } from "@ferrite/node/rdb";
import { rdbPieces, type WrittenKey } from "../../../node/test/engine/rdb/rdb-pieces.ts";
import { ListpackOutput } from "../../../node/src/engine/rdb/packed-rows.ts";
import { RdbReader, type RdbKey } from "../../src/rdb/rdb-reader.ts";

const VALUE_BYTES_MAX = 1024 * 1024;

const fixture = (name: string): Buffer =>
  readFileSync(new URL(`fixtures/${name}.dump`, import.meta.url));

async function* cutInto(bytes: Buffer, pieceBytes: number): AsyncGenerator<Buffer> {
  for (let at = 0; at < bytes.length; at += pieceBytes) yield bytes.subarray(at, at + pieceBytes);
}

async function readAll(
  bytes: Buffer,
  { pieceBytes = 4096, valueBytesMax = VALUE_BYTES_MAX } = {},
): Promise<{ readonly keys: readonly RdbKey[]; readonly reader: RdbReader }> {
  const reader = new RdbReader(new ByteSource(cutInto(bytes, pieceBytes)), valueBytesMax);
  return { keys: (await Array.fromAsync(reader.keys())).flat(), reader };
}

/** Builds an RDB file with a valid checksum. */
function file(version: string, ...parts: (string | readonly number[])[]): Buffer {
  const body = Buffer.concat([
    Buffer.from(`REDIS${version}`),
    ...parts.map((part) => Buffer.from(part as string)),
    Buffer.of(255),
  ]);
  const checksum = new Crc64();
  checksum.update(body, 0, body.length);
  return Buffer.concat([body, checksum.digest()]);
}

describe("The checksum of an RDB file", () => {
  it("matches the CRC-64 test vector of Redis", () => {
    const checksum = new Crc64();
    checksum.update(Buffer.from("123456789"), 0, 9);
    expect(checksum.digest().readBigUInt64LE()).toBe(0xe9c6_d914_c4b8_d9can);
  });
});

describe("An RDB file written by Redis", () => {
  const STRINGS: readonly (readonly [string, string])[] = [
    ["text", "hello"],
    ["integer", "12345"],
    ["negative", "-7"],
    ["large", "1234567890"],
    ["beyond", "12345678901234"],
    ["compressed", "abc".repeat(300)],
    ["", "an empty key"],
    ["binary", "bin\0\u00ff\r\n"],
    ["later", "soon"],
  ];
  const KINDS = {
    list: ["list", "large-list"],
    set: ["numbers", "set", "large-set"],
    zset: ["zset", "large-zset"],
    hash: ["hash", "large-hash"],
    stream: ["stream"],
  };

  it.each([
    ["redis-6.2", 9, 0, {}],
    ["redis-7.0", 10, 1, {}],
    ["redis-7.2", 11, 1, {}],
    ["redis-7.4", 12, 1, {}],
    ["redis-8.8", 14, 1, { array: ["array"] }],
    ["valkey-9.1", 80, 1, {}],
  ])("is read completely: %s", async (name, version, functions, more) => {
    for (const pieceBytes of [1, 7, 4096]) {
      const { keys, reader } = await readAll(fixture(name), { pieceBytes });
      expect(reader.version).toBe(version);
      expect(reader.libraries).toHaveLength(functions);
      const [program = "", release = ""] = name.split("-");
      expect(reader.facts.get(`${program}-ver`)).toMatch(new RegExp(`^${release}`));
      const here = keys.filter(({ database }) => database === 0);
      const strings = here.filter(({ kind }) => kind === "string");
      expect(
        new Map(strings.map((key) => [String(key.name), key.value?.toString("latin1")])),
      ).toEqual(new Map(STRINGS));
      expect(here.filter(({ expireAtMs }) => expireAtMs !== null)).toMatchObject([
        { name: Buffer.from("later"), expireAtMs: 4_102_444_800_123 },
      ]);
      for (const [kind, names] of Object.entries({ ...KINDS, ...more })) {
        const found = here.filter((key) => key.kind === kind).map((key) => String(key.name));
        expect(found.toSorted()).toEqual([...names].toSorted());
      }
      expect(keys.filter(({ database }) => database !== 0)).toMatchObject([
        { database: 3, name: Buffer.from("elsewhere") },
      ]);
    }
  });

  it("is refused if truncated at any length, and the error gives the offset where the file ends", async () => {
    const intact = fixture("redis-8.8");
    for (let length = 0; length < intact.length; length++) {
      const error = await readAll(intact.subarray(0, length)).catch((caught: unknown) => caught);
      expect(error).toBeInstanceOf(RdbError);
      expect((error as RdbError).offset).toBe(length);
    }
  });

  it("is refused if a bit is flipped in any byte", async () => {
    const intact = fixture("redis-7.0");
    for (let at = 0; at < intact.length; at++) {
      const changed = Buffer.from(intact);
      changed[at] ^= 1 << (at % 8);
      await expect(readAll(changed), `byte ${at}`).rejects.toThrow(RdbError);
    }
  });
});

describe("An RDB file from an older version or another program", () => {
  it("is read even if it has expiry times in seconds, no checksum, scores as text and module values", async () => {
    const bytes = file(
      "0007",
      [253, 0x00, 0x2f, 0x0d, 0x5a, 0, 1, 0x61, 1, 0x62],
      [3, 1, 0x7a, 2, 1, 0x61, 3, ...Buffer.from("1.5"), 1, 0x62, 254],
      [7, 1, 0x6d, 0x81, 1, 2, 3, 4, 5, 6, 7, 8, 2, 9, 4, ...Buffer.alloc(8), 5, 1, 0x78, 0],
      [247, 0x81, 1, 2, 3, 4, 5, 6, 7, 8, 2, 1, 3, ...Buffer.alloc(4), 0],
    );
    bytes.fill(0, bytes.length - 8);
    const { keys } = await readAll(bytes);
    expect(keys.map(({ kind, expireAtMs }) => [kind, expireAtMs])).toEqual([
      ["string", 1_510_813_440_000],
      ["zset", null],
      ["module", null],
    ]);
  });

  it("yields all keys, but omits any value that exceeds the size limit", async () => {
    const keys = [0, 1, 0x61, 3, ...Buffer.from("abc"), 0, 1, 0x62, 2, ...Buffer.from("ab")];
    const read = await readAll(file("0009", keys), { valueBytesMax: 2 });
    expect(read.keys.map(({ value }) => value?.toString())).toEqual([undefined, "ab"]);
  });

  it.each([
    ["REDIS0016\u0028\u0001k", 9, 'key "k" in database 0: unknown value type 40'],
    ["VALKEY082\u0018\u0001k", 9, "unknown value type 24; the file has Valkey's RDB version 82"],
    ["\u001f\u008b\b\0\0\0\0\0\0\0", 0, "this is not an RDB file: it is compressed by gzip"],
    ["VCS\u0001\u0001\0\0\0\0\0", 0, "Valkey has compressed this file"],
    ["FERRITEB\0\0\0\0", 0, "this is not an RDB file: it is a Ferrite backup"],
    ["hello, world", 0, "this is not an RDB file"],
  ])("is refused with a specific error and offset: %j", async (text, offset, message) => {
    const error = (await readAll(Buffer.from(text, "latin1")).catch(
      (caught: unknown) => caught,
    )) as RdbError;
    expect(error.message).toContain(message);
    expect(error.offset).toBe(offset);
  });

  it.each([
    ["an unknown opcode", [200], "unknown opcode 200"],
    ["an invalid length", [1, 1, 0x61, 0xc0], "expected a length"],
    [
      "an invalid string encoding",
      [0, 1, 0x61, 0xc9],
      "a string begins with the unknown byte 0xc9",
    ],
    [
      "a compressed string that claims a gigabyte",
      [0, 1, 0x61, 0xc3, 2, 0x80, 0, 0xf, 0, 0, 0, 0x61],
      "a compressed string is corrupt",
    ],
  ])("is refused if it has %s", async (_what, part, message) => {
    await expect(readAll(file("0009", part))).rejects.toThrow(message);
  });
});

const text = (word: string): number[] => [word.length, ...Buffer.from(word)];

function packed(...cells: (string | number)[]): number[] {
  const row = new ListpackOutput();
  for (const cell of cells) {
    if (typeof cell === "number") row.integer(cell);
    else row.string(Buffer.from(cell), 0, cell.length);
  }
  const bytes = row.finish();
  return [bytes.length, ...bytes];
}

describe("An RDB file from a newer server", () => {
  const NAMES = [2, ...text("age"), ...text("name")];
  const VALUES = [0xc0, 36, ...text("ada")];
  const TEMPLATE = [242, 7, ...NAMES];

  it.each(["0006", "0016", "0079"])(
    "is read despite the RDB version %s if the reader knows all its value types",
    async (version) => {
      const { keys } = await readAll(file(version, [0, ...text("a"), ...text("b")]));
      expect(keys).toMatchObject([{ value: Buffer.from("b") }]);
    },
  );

  it.each([
    [29, [0, ...packed("age", "name"), ...packed(7, 36, "ada")]],
    [29, [1, ...NAMES, ...packed(7, 36, "ada")]],
    [30, packed(7, 36, "ada")],
    [31, [0, ...packed("age", "name"), ...VALUES]],
    [31, [1, ...NAMES, ...VALUES]],
    [32, [7, ...VALUES]],
  ])(
    "yields an ordinary hash for a Redis 8.10 hash whose field names come from a shared template (RDB type %i)",
    async (type, value) => {
      const bytes = file("0015", TEMPLATE, [type, ...text("h"), ...value], [0, ...text("a"), 0]);
      const { keys } = await readAll(bytes, { pieceBytes: 3 });
      const plain = Buffer.from([
        4,
        2,
        ...text("age"),
        ...text("36"),
        ...text("name"),
        ...text("ada"),
      ]);
      expect(keys.map(({ kind }) => kind)).toEqual(["hash", "string"]);
      expect(contentsOf(keys[0].encoded!)).toEqual(contentsOf(plain));
    },
  );

  it.each([
    [[32, ...text("h"), 8, ...VALUES], 'key "h" in database 0: the file has no hash template 8'],
    [[30, ...text("h"), ...packed(7, 36)], "a hash has 1 values for the 2 fields of its template"],
  ])(
    "is refused if a hash refers to a missing field template, or has too few values for its template",
    async (key, message) => {
      await expect(readAll(file("0015", TEMPLATE, key))).rejects.toThrow(message);
    },
  );

  it("keeps the expiry of a key to which a module has attached metadata", async () => {
    const metadata = [243, 1, ...Buffer.from("name"), 5, ...text("xy"), 0];
    const bytes = file("0015", [252, 9, 0, 0, 0, 0, 0, 0, 0], metadata, [0, ...text("a"), 0]);
    expect((await readAll(bytes)).keys).toMatchObject([{ name: Buffer.from("a"), expireAtMs: 9 }]);
  });
});

describe("An RDB file written by Ferrite", () => {
  it("reads back as the same keys", async () => {
    const lengths = [0, 1, 63, 64, 16_383, 16_384, 300_000];
    const written = lengths.map((length) => ({
      name: Buffer.from(`key:${length}`),
      value: Buffer.alloc(length, length),
      expireAtMs: length === 64 ? 4_102_444_800_123 : null,
    }));
    const each = async function* (): AsyncGenerator<WrittenKey> {
      yield* written;
    };
    const pieces: Buffer[] = [];
    for await (const piece of rdbPieces(each(), new Map([["ctime", "1"]]))) pieces.push(piece);
    const { keys, reader } = await readAll(Buffer.concat(pieces));
    expect(reader.facts).toEqual(new Map([["ctime", "1"]]));
    expect(keys).toEqual(
      written.map((key) => ({ ...key, encoded: null, database: 0, kind: "string" })),
    );
  });
});

describe("A key that spans many input chunks", () => {
  it("is parsed again only a logarithmic number of times, instead of once per chunk", async () => {
    const source = new ByteSource(cutInto(Buffer.alloc(4096), 1));
    let runs = 0;
    await source.parse(() => {
      runs++;
      for (let left = 4096; left > 0; left--) source.takeByte();
    });
    expect(runs).toBe(14);
  });

  it("is named in the error if the file ends inside an oversized string", async () => {
    const bytes = file("0009", [0, 1], "k", [40], "v".repeat(40)).subarray(0, 30);
    await expect(readAll(bytes, { pieceBytes: 7, valueBytesMax: 10 })).rejects.toMatchObject({
      offset: 30,
      message:
        'key "k" in database 0: the file is truncated here, or an earlier length of 40 bytes is corrupt',
    });
  });
});

describe("A corrupt length field in an RDB file", () => {
  const MODULE_ID = [0x81, 1, 2, 3, 4, 5, 6, 7, 8];
  const PIECE = Buffer.alloc(1024 * 1024);
  const PIECES = 8;

  /** Reads a corrupt file. Returns the error, the number of input chunks that were read, and the most bytes that were buffered. */
  async function refusal(part: readonly number[]) {
    let pieces = 0;
    let heldBytes = 0;
    const input = async function* (): AsyncGenerator<Buffer> {
      yield Buffer.from([...Buffer.from("REDIS0015"), ...part]);
      for (; pieces < PIECES; pieces++) {
        heldBytes = Math.max(heldBytes, pieces * PIECE.length - source.offset);
        yield PIECE;
      }
    };
    const source = new ByteSource(input());
    const keys = Array.fromAsync(new RdbReader(source, VALUE_BYTES_MAX).keys());
    const { message } = (await keys.catch((error: unknown) => error)) as RdbError;
    return { message, pieces, heldBytes };
  }

  it.each([
    [
      "a value of an unsupported module",
      [7, ...text("k"), ...MODULE_ID, 5],
      'key "k" in database 0: ',
    ],
    ["an array", [28, ...text("k"), 1, 0, 0, 0], 'key "k" in database 0: '],
    ["a module's auxiliary data", [247, ...MODULE_ID, 2, 1, 5], ""],
    ["a key's metadata", [243, 1, ...Buffer.from("name"), 5], ""],
  ])("in %s is reported without buffering the rest of the file", async (_, part, key) => {
    expect(await refusal([...part, 0x80, 0x10, 0, 0, 0])).toEqual({
      message: `${key}the file is truncated here, or an earlier length of 268435456 bytes is corrupt`,
      pieces: PIECES,
      heldBytes: 0,
    });
  });

  it("is refused without reading further input if it claims more than 512 MiB for an element of a collection", async () => {
    expect(await refusal([2, ...text("k"), 1, 0x80, 0x20, 0, 0, 1])).toMatchObject({
      message:
        'key "k" in database 0: a length of 536870913 bytes is corrupt, or exceeds the limit of 512 MiB',
      pieces: 0,
    });
  });
});
