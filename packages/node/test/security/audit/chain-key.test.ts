import { randomBytes } from "node:crypto";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import {
  deriveChainKey,
  readChainKey,
  type ChainKey,
} from "../../../src/security/audit/chain-key.ts";
import { temporaryDirectory } from "../authorization/temporary-directory.ts";

const KEY = "0123456789abcdef0123456789abcdef";

async function keyOf(content: string | Buffer): Promise<ChainKey> {
  const path = join(temporaryDirectory(), "audit.key");
  writeFileSync(path, content, { mode: 0o600 });
  return await readChainKey(path);
}

describe("The key of the audit log's hash chain", () => {
  it.each([
    ["with a line end", `${KEY}\n`],
    ["with a byte order mark and Windows line ends", `\ufeff${KEY}\r\n`],
    ["in UTF-16", Buffer.from(`\ufeff${KEY}\r\n`, "utf16le")],
  ])("is the same when an editor has saved it %s", async (_form, content) => {
    expect(await keyOf(content)).toEqual(deriveChainKey(Buffer.from(KEY)));
  });

  it("is refused in UTF-16 without a byte order mark, instead of being read as a different key", async () => {
    const littleEndian = Buffer.from(`${KEY}\r\n`, "utf16le");
    for (const bytes of [littleEndian, Buffer.from(littleEndian).swap16()]) {
      await expect(keyOf(bytes)).rejects.toThrow("is UTF-16 without a byte order mark");
    }
  });

  it("may be random bytes, even if they begin like a byte order mark", async () => {
    for (const start of ["", "fffe", "feff", "efbbbf"]) {
      const bytes = Buffer.concat([Buffer.from(start, "hex"), randomBytes(32), Buffer.from("k")]);
      expect(await keyOf(bytes)).toEqual(deriveChainKey(trimmed(bytes)));
    }
  });
});

/** Removes surrounding whitespace, which is not part of a key. */
function trimmed(bytes: Buffer): Buffer {
  return Buffer.from(bytes.toString("latin1").trim(), "latin1");
}
