import { createHash } from "node:crypto";
import { describe, expect, it } from "vitest";
import {
  fastDigest,
  hashDigestSync,
  hashPassword,
  verifyDigestSync,
  verifyPassword,
} from "../src/password.ts";

const salt = Buffer.from("00112233445566778899aabbccddeeff", "hex");
/** The PBKDF2 iteration count, kept low so that the tests run fast. */
const iterations = 10;
const password = Buffer.from("correct horse");

describe("a stored password hash", () => {
  it("consists of the scheme, iteration count, salt and hash, and does not contain the password", async () => {
    const stored = await hashPassword(password, { salt, iterations });
    expect(stored).toMatch(/^pbkdf2-sha256\$10\$00112233445566778899aabbccddeeff\$[0-9a-f]{64}$/);
    expect(stored).not.toContain("horse");
  });

  it("verifies only the password that it was derived from", async () => {
    const stored = await hashPassword(password, { salt, iterations });
    expect(await verifyPassword(password, stored)).toBe(true);
    for (const wrong of ["", "correct hors", "correct horse ", "Correct horse"]) {
      expect(await verifyPassword(Buffer.from(wrong), stored)).toBe(false);
    }
  });

  it("changes when the salt or the iteration count changes", async () => {
    const one = await hashPassword(password, { salt, iterations });
    const otherSalt = Uint8Array.from(salt).toReversed();
    expect(await hashPassword(password, { salt: otherSalt, iterations })).not.toBe(one);
    const more = await hashPassword(password, { salt, iterations: 11 });
    expect(more.split("$")[3]).not.toBe(one.split("$")[3]);
  });

  it("is derived from fastDigest(), the same SHA-256 digest that Redis uses in its #<hash> rules", () => {
    const hex = createHash("sha256").update(password).digest("hex");
    expect(fastDigest(password).toString("hex")).toBe(hex);
  });

  it("can be created and verified from the password's SHA-256 digest alone (S15)", async () => {
    const stored = await hashPassword(password, { salt, iterations });
    const digest = fastDigest(password);
    expect(hashDigestSync(digest, { salt, iterations })).toBe(stored);
    expect(verifyDigestSync(digest, stored)).toBe(true);
    expect(verifyDigestSync(fastDigest(Buffer.from("wrong")), stored)).toBe(false);
  });

  it("is not accepted as the password, and neither is the password's SHA-256 digest (S13, S15)", async () => {
    const stored = await hashPassword(password, { salt, iterations });
    const digest = fastDigest(password);
    for (const stolen of [stored, `#${stored}`, digest.toString("hex"), digest]) {
      expect(await verifyPassword(Buffer.from(stolen as string), stored)).toBe(false);
    }
  });

  it.each([
    "",
    "secret",
    "pbkdf2-sha1$10$0011223344556677$" + "00".repeat(32),
    "pbkdf2-sha256$0$0011223344556677$" + "00".repeat(32),
    "pbkdf2-sha256$1e3$0011223344556677$" + "00".repeat(32),
    "pbkdf2-sha256$99999999$0011223344556677$" + "00".repeat(32),
    "pbkdf2-sha256$10$00112233$" + "00".repeat(32),
    "pbkdf2-sha256$10$zz11223344556677$" + "00".repeat(32),
    "pbkdf2-sha256$10$0011223344556677$" + "00".repeat(31),
    "pbkdf2-sha256$10$0011223344556677$" + "00".repeat(32) + "$x",
  ])("is refused if malformed: %j", async (stored) => {
    await expect(verifyPassword(password, stored)).rejects.toMatchObject({
      code: "MALFORMED_PASSWORD_HASH",
    });
  });
});
