import { execFileSync } from "node:child_process";
import { chmodSync, chownSync, mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, test } from "vitest";
import { readTrustedFile } from "../../../src/security/authorization/trusted-file.ts";
import { temporaryDirectory } from "./temporary-directory.ts";

const isRoot = process.geteuid?.() === 0;
const NOBODY = 65_534;

function fileWith(text: string, mode = 0o600): string {
  const path = join(temporaryDirectory(), "acl.conf");
  writeFileSync(path, text);
  chmodSync(path, mode);
  return path;
}

describe("A trusted access control file", () => {
  test("is read completely", async () => {
    const text = "line\n".repeat(50_000);
    expect((await readTrustedFile(fileWith(text), 1_000_000))?.toString()).toBe(text);
  });

  test("(F52) may be missing", async () => {
    expect(await readTrustedFile(join(temporaryDirectory(), "none"), 100)).toBeNull();
  });

  test.each([0o620, 0o602, 0o666])("is not read when others may write it (%o)", async (mode) => {
    await expect(readTrustedFile(fileWith("x", mode), 100)).rejects.toThrow(
      "its group or others may write it; remove that permission (chmod go-w)",
    );
  });

  test("may be readable by others", async () => {
    expect((await readTrustedFile(fileWith("x", 0o644), 100))?.toString()).toBe("x");
  });

  test.runIf(isRoot)("is not read if another user owns it", async () => {
    const path = fileWith("x");
    chownSync(path, NOBODY, NOBODY);
    await expect(readTrustedFile(path, 100)).rejects.toThrow(
      `it belongs to user ${NOBODY}, not to the one this node runs as (0); change its owner`,
    );
  });

  test("(F59) is refused if it is a directory, a pipe or a device, without blocking", async () => {
    const directory = join(temporaryDirectory(), "directory");
    mkdirSync(directory);
    await expect(readTrustedFile(directory, 100)).rejects.toThrow("it is a directory");
    const pipe = join(temporaryDirectory(), "pipe");
    execFileSync("mkfifo", [pipe]);
    await expect(readTrustedFile(pipe, 100)).rejects.toThrow("it is not a regular file");
    await expect(readTrustedFile("/dev/zero", 100)).rejects.toThrow("it is not a regular file");
  });

  test("(F59) is refused if it exceeds the size limit", async () => {
    expect((await readTrustedFile(fileWith("x".repeat(100)), 100))?.length).toBe(100);
    await expect(readTrustedFile(fileWith("x".repeat(101)), 100)).rejects.toThrow(
      "it has more than 100 bytes",
    );
  });

  test("is refused, not treated as missing, if a directory in its path is a regular file", async () => {
    await expect(readTrustedFile(join(fileWith("x"), "acl.conf"), 100)).rejects.toThrow(
      "a part of its path is not a directory",
    );
  });
});
