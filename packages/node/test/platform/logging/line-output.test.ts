import { spawnSync } from "node:child_process";
import {
  closeSync,
  constants,
  mkdtempSync,
  openSync,
  readFileSync,
  readSync,
  realpathSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import {
  LINE_QUEUE_BYTES_MAX,
  LineOutput,
  lostLogLines,
} from "../../../src/platform/logging/line-output.ts";

const LINE = `${"x".repeat(1023)}\n`;
const PIPE_BYTES = 64 * 1024;
/** Polling options that are generous enough for a busy machine. */
const SOON = { timeout: 60_000 };

let directory: string;
let reader: number;
let writer: number;
let output: LineOutput;
let lostBefore: number;

/** Creates a real non-blocking pipe, like the stdout pipe of a Node.js process. */
beforeEach(() => {
  directory = mkdtempSync(join(tmpdir(), "ferrite-line-output-"));
  const pipe = join(directory, "pipe");
  expect(spawnSync("mkfifo", [pipe]).status).toBe(0);
  reader = openSync(pipe, constants.O_RDONLY | constants.O_NONBLOCK);
  writer = openSync(pipe, constants.O_WRONLY | constants.O_NONBLOCK);
  output = new LineOutput(writer);
  lostBefore = lostLogLines();
});
afterEach(() => {
  if (reader !== -1) closeSync(reader);
  closeSync(writer);
  rmSync(directory, { recursive: true });
});

function closeReader(): void {
  closeSync(reader);
  reader = -1;
}

/** Drains the pipe and returns its contents. */
function readAll(): string {
  const buffer = Buffer.alloc(PIPE_BYTES);
  let text = "";
  try {
    for (let count = -1; count !== 0;) {
      count = readSync(reader, buffer);
      text += buffer.toString("utf8", 0, count);
    }
  } catch (error) {
    expect(error).toMatchObject({ code: "EAGAIN" });
  }
  return text;
}

describe("log lines", () => {
  it("are written at once, in order", () => {
    output.write("one\n");
    output.write("two\n");
    expect(readAll()).toBe("one\ntwo\n");
  });

  it("are queued intact and in order while the reader stalls, without blocking the writer", async () => {
    const lines = Array.from({ length: 200 }, (_, at) => `${at} ${LINE}`);
    for (const line of lines) output.write(line);
    let text = "";
    await vi.waitFor(() => {
      text += readAll();
      expect(text).toHaveLength(lines.join("").length);
    }, SOON);
    expect(text).toBe(lines.join(""));
    expect(lostLogLines()).toBe(lostBefore);
  });

  it("are dropped when the queue is full, and a notice marks where lines are missing", async () => {
    const count = (LINE_QUEUE_BYTES_MAX + PIPE_BYTES) / LINE.length;
    for (let line = 0; line < count + 10; line++) output.write(LINE);
    const lost = lostLogLines() - lostBefore;
    expect(lost).toBeGreaterThan(0);
    expect(lost).toBeLessThanOrEqual(80);
    let text = "";
    await vi.waitFor(() => {
      text += readAll();
      expect(text).toMatch(
        new RegExp(`x\\n${lost} lines could not be written here: the output is blocked, .*\\n$`),
      );
    }, SOON);
  });

  it("are dropped and counted while the pipe has no reader, and are written again once it has one", async () => {
    closeReader();
    for (let line = 0; line < 3; line++) output.write("nobody hears this\n");
    expect(lostLogLines()).toBe(lostBefore + 3);
    reader = openSync(join(directory, "pipe"), constants.O_RDONLY | constants.O_NONBLOCK);
    output.write("is somebody there?\n");
    let text = "";
    await vi.waitFor(() => {
      text += readAll();
      expect(text).toMatch(/^is somebody there\?\n3 lines could not be written here: EPIPE.*\n$/);
    }, SOON);
    expect(lostLogLines()).toBe(lostBefore + 3);
  });

  it("that are sent with `deliver()` report errors to the caller, and are not counted as lost", async () => {
    await output.deliver(Buffer.from("kept\n"));
    expect(readAll()).toBe("kept\n");
    closeReader();
    await expect(output.deliver(Buffer.from("kept\n"))).rejects.toMatchObject({ code: "EPIPE" });
    expect(lostLogLines()).toBe(lostBefore);
  });

  it("can be flushed with a timeout", async () => {
    for (let line = 0; line < 100; line++) output.write(LINE);
    const sinceMs = performance.now();
    await output.flush(20);
    expect(performance.now() - sinceMs).toBeGreaterThanOrEqual(20);
    expect(readAll()).toHaveLength(PIPE_BYTES);
    await output.flush(60_000);
    expect(readAll()).toHaveLength(100 * LINE.length - PIPE_BYTES);
  });
});

describe("log lines to a file", () => {
  const lines = Array.from({ length: 3000 }, (_, at) => `${at}\n`);
  let file: string;
  let descriptor: number;
  beforeEach(() => {
    file = join(directory, "log");
    descriptor = openSync(file, "a");
    output = new LineOutput(descriptor);
  });
  afterEach(() => closeSync(descriptor));

  it("are written intact and in order", async () => {
    for (const line of lines) output.write(line);
    await output.flush(60_000);
    expect(readFileSync(file, "utf8")).toBe(lines.join(""));
  });

  it("are each written once if the process exits in the same tick", async () => {
    for (const line of lines) output.write(line);
    output.finish();
    const written = (): string[] => readFileSync(file, "utf8").split("\n").slice(0, -1);
    await vi.waitFor(() => expect(written()).toHaveLength(lines.length), SOON);
    expect(new Set(written()).size).toBe(lines.length);
  });
});

it("logging to a pipe does not break module resolution through symlinks", () => {
  const folder = realpathSync(directory);
  const source = new URL("../../../src/platform/logging/line-output.ts", import.meta.url).href;
  writeFileSync(join(folder, "real.mjs"), "");
  symlinkSync("real.mjs", join(folder, "link.mjs"));
  writeFileSync(
    join(folder, "main.mjs"),
    `import { LineOutput } from ${JSON.stringify(source)};
     new LineOutput(1);
     console.log(import.meta.resolve("./link.mjs"));`,
  );
  const ran = spawnSync(process.execPath, [join(folder, "main.mjs")], { encoding: "utf8" });
  expect(ran.stdout, ran.stderr).toMatch(/\/real\.mjs\n$/);
});
