/**
 * Mutated RDB files with a recomputed checksum. The reader either reaches the end or fails with an offset inside the file. It throws
 * nothing else, and spends neither time nor memory on declared lengths.
 */
import { readFileSync } from "node:fs";
import { inspect } from "node:util";
import { beforeAll, describe, expect, test } from "vitest";
import { ByteSource, RdbError } from "../../packages/cli/src/rdb/byte-source.ts";
import { Crc64 } from "@ferrite/node/rdb";
import { RdbReader } from "../../packages/cli/src/rdb/rdb-reader.ts";
import { announceSeed, roundName, roundRandom, rounds } from "./fuzz-seed.ts";
import { damageFile } from "./mutate.ts";
import { threadMs } from "./thread-time.ts";

const ROUNDS = rounds(10_000);
const READ_MS_MAX = 1000;
const CHECKSUM_BYTES = 8;
const VALUE_BYTES_MAX = 512 * 1024 * 1024;
/** The limit on the decoded bytes of one file. A file of one kilobyte cannot yield more, even with maximal LZF compression. */
const HELD_BYTES_MAX = 1024 * 1024;

const FILES = ["redis-6.2", "redis-7.0", "redis-7.2", "redis-7.4", "redis-8.8", "valkey-9.1"].map(
  (name) =>
    readFileSync(new URL(`../../packages/cli/test/rdb/fixtures/${name}.dump`, import.meta.url)),
);

/** Recomputes the file's checksum, so that the parsers themselves must detect the corruption. */
function withRightChecksum(bytes: Buffer): Buffer {
  const copy = Buffer.from(bytes);
  const end = Math.max(0, copy.length - CHECKSUM_BYTES);
  const checksum = new Crc64();
  checksum.update(copy, 0, end);
  checksum.digest().copy(copy, end);
  return copy;
}

interface Outcome {
  readonly error: unknown;
  readonly heldBytes: number;
}

async function read(bytes: Buffer): Promise<Outcome> {
  const pieces = async function* (): AsyncGenerator<Buffer> {
    yield bytes;
  };
  const reader = new RdbReader(new ByteSource(pieces()), VALUE_BYTES_MAX);
  let heldBytes = 0;
  try {
    for await (const keys of reader.keys()) {
      for (const key of keys) heldBytes += key.name.length + (key.value?.length ?? 0);
    }
    return { error: null, heldBytes };
  } catch (error) {
    return { error, heldBytes };
  }
}

/** Checks the outcome of reading the file. Returns a description of what the reader did wrong, or null. */
function problemOf({ error, heldBytes }: Outcome, bytes: Buffer): string | null {
  if (heldBytes > HELD_BYTES_MAX) return `${heldBytes} bytes came out of ${bytes.length}`;
  if (error === null) return null;
  if (!(error instanceof RdbError)) return `it threw ${inspect(error)}`;
  const isInside = error.offset >= 0 && error.offset <= bytes.length;
  return isInside ? null : `byte ${error.offset} is not in the file`;
}

describe("Mutated RDB files", () => {
  beforeAll(() => announceSeed("rdb files"));

  test("are read to the end, or refused with an offset inside the file", async () => {
    let readToEndCount = 0;
    for (let round = 0; round < ROUNDS; round++) {
      const random = roundRandom(round);
      const bytes = withRightChecksum(damageFile(random.pick(FILES), random));
      const began = threadMs();
      const outcome = await read(bytes);
      expect(problemOf(outcome, bytes), roundName(round)).toBeNull();
      expect(threadMs() - began, roundName(round)).toBeLessThan(READ_MS_MAX);
      if (outcome.error === null) readToEndCount++;
    }
    // Both cases must occur: corruption that is detected, and corruption that only changes a value.
    expect(readToEndCount).toBeGreaterThan(ROUNDS / 100);
    expect(readToEndCount).toBeLessThan(ROUNDS);
  });

  test("fail the checks if the reader throws an unexpected error, reports an offset outside the file or returns too much data (canary)", () => {
    const bytes = Buffer.alloc(10);
    expect(problemOf({ error: new TypeError("x"), heldBytes: 0 }, bytes)).toContain("it threw");
    expect(problemOf({ error: new RdbError(11, "x"), heldBytes: 0 }, bytes)).toContain("byte 11");
    expect(problemOf({ error: null, heldBytes: 2 ** 30 }, bytes)).toContain("came out of 10");
  });
});
