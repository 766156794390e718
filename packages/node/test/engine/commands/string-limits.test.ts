/**
 * Tests the limits on strings that are stricter than those of Redis. They are listed in docs/reference/commands.md and
 * test/compat/README.md.
 */
import { expect, test } from "vitest";
import { encodeRequest } from "../../../src/engine/resp/multibulk.ts";
import { Evaluator } from "./evaluator.ts";

function newClient(): (...words: readonly (string | Buffer)[]) => string {
  const evaluator = new Evaluator({ nowMs: () => 1_800_000_000_000 });
  return (...words) => evaluator.run(encodeRequest(words)).toString("latin1");
}

test("BITFIELD refuses to grow a string beyond 512 MiB, and applies none of its operations", () => {
  const ask = newClient();
  expect(ask("BITFIELD", "k", "SET", "u8", "0", "1", "SET", "u2", "4294967295", "1")).toBe(
    "-ERR string exceeds maximum allowed size (proto-max-bulk-len)\r\n",
  );
  expect(ask("EXISTS", "k")).toBe(":0\r\n");
  expect(ask("BITFIELD", "k", "GET", "u2", "4294967295")).toBe("*1\r\n:0\r\n");
});

test("PFADD accepts the longest possible sparse HyperLogLog, and refuses a longer one", () => {
  const ask = newClient();
  const header = Buffer.from("HYLL\x01\0\0\0\0\0\0\0\0\0\0\x80", "latin1");
  // Each register is encoded as a run of one zero in the two-byte XZERO form, which gives the longest sparse encoding.
  const longest = Buffer.concat([header, Buffer.from("\x40\0".repeat(16_384))]);
  ask("SET", "longest", longest);
  expect(ask("PFADD", "longest", "a")).toBe(":1\r\n");
  expect(ask("PFCOUNT", "longest")).toBe(":1\r\n");
  ask("SET", "longer", Buffer.concat([longest, Buffer.from([0])]));
  expect(ask("PFADD", "longer", "a")).toBe("-INVALIDOBJ Corrupted HLL object detected\r\n");
});
