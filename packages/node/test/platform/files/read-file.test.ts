import { execFileSync } from "node:child_process";
import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterAll, beforeAll, describe, expect, test } from "vitest";
import {
  readFileBytes,
  readFileBytesSync,
  readTextFile,
  readTextFileSync,
  type ReadOptions,
} from "../../../src/platform/files/index.ts";

let directory = "";
const OPTIONS: ReadOptions = { bytesMax: 100 };

beforeAll(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-text-files-"));
});
afterAll(() => {
  rmSync(directory, { recursive: true });
});

function file(name: string, content: string | Buffer): string {
  const path = join(directory, name);
  writeFileSync(path, content);
  return path;
}

/** Checks that the async and sync reads give the same error, and returns its text. */
async function refusal(path: string, options: ReadOptions = OPTIONS): Promise<string> {
  const late = await readFileBytes(path, options).then(
    () => "it was read",
    (error: unknown) => String(error),
  );
  let atOnce: unknown;
  try {
    readFileBytesSync(path, options);
  } catch (error) {
    atOnce = error;
  }
  expect(late).toBe(String(atOnce));
  return late;
}

test("A file is read completely, with its permissions", async () => {
  const path = file("a", "x".repeat(100));
  chmodSync(path, 0o640);
  const expected = { bytes: Buffer.from("x".repeat(100)), mode: 0o640 };
  expect(await readFileBytes(path, OPTIONS)).toEqual(expected);
  expect(readFileBytesSync(path, OPTIONS)).toEqual(expected);
});

test("Line endings are normalized and the byte order mark is removed", async () => {
  const path = file("b", "\ufeffone\r\ntwo\r\n");
  expect(await readTextFile(path, OPTIONS)).toBe("one\ntwo\n");
  expect(readTextFileSync(path, OPTIONS)).toBe("one\ntwo\n");
});

describe("A read error names the file and the problem", () => {
  test("for a missing file, and suggests a fix", async () => {
    const path = join(directory, "users.acl");
    expect(await refusal(path)).toContain(
      `${path} cannot be read: it does not exist; correct the path`,
    );
  });

  test("for a file that Notepad saved with an extra .txt extension, and suggests a fix", async () => {
    const path = file("node.conf.txt", "").replace(/\.txt$/, "");
    expect(await refusal(path)).toContain(`${path}.txt is there: rename it`);
  });

  test("for a directory", async () => {
    expect(await refusal(directory)).toContain("it is a directory");
  });

  test("for a file that is larger than the size limit", async () => {
    expect(await refusal(file("c", "x".repeat(101)))).toContain(
      "cannot be read: it has more than 100 bytes",
    );
  });

  test("for a pipe, if the caller does not accept pipes", async () => {
    const pipe = join(directory, "pipe");
    execFileSync("mkfifo", [pipe]);
    expect(await refusal(pipe)).toContain("it is not a regular file");
  });

  test("using the description of the file that the caller passed", async () => {
    const path = join(directory, "none");
    const name = `tls-cert-file ${path}`;
    expect(await refusal(path, { ...OPTIONS, name })).toContain(`${name} cannot be read`);
  });
});

test("A pipe is read to its end, and is refused if it holds more than the size limit", async () => {
  const run = (count: number, bytesMax: number): string => {
    const script = `import { readFileBytesSync } from ${JSON.stringify(new URL("../../../src/platform/files/index.ts", import.meta.url))};
      try { console.log(readFileBytesSync("/dev/stdin", { bytesMax: ${bytesMax}, acceptsPipe: true }).bytes.length) }
      catch (error) { console.log(error.message) }`;
    return execFileSync(
      "sh",
      [
        "-c",
        `head -c ${count} /dev/zero | "$0" --input-type=module -e "$1"`,
        process.execPath,
        script,
      ],
      { encoding: "utf8" },
    ).trim();
  };
  expect(run(200_000, 200_000)).toBe("200000");
  expect(run(200_001, 200_000)).toBe(
    "/dev/stdin cannot be read: it has more than 200000 bytes; check that it is the right one",
  );
});
