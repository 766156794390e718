import { spawn, spawnSync, type ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import {
  dataDirectoryOwner,
  lockDataDirectory,
  describeProcess,
} from "../../src/disk/files/data-directory.ts";
import { storageErrorOf } from "./log-fixtures.ts";

async function withDirectory(test: (directory: string) => Promise<void> | void): Promise<void> {
  const home = mkdtempSync(`${tmpdir()}/ferrite-data-`);
  try {
    await test(`${home}/node`);
  } finally {
    rmSync(home, { recursive: true });
  }
}

const source = new URL("../../src/disk/files/data-directory.ts", import.meta.url).href;

/** Returns a program that takes the lock, prints its PID and keeps running. */
function holdingProgram(directory: string): string {
  return (
    `import { lockDataDirectory } from ${JSON.stringify(source)};` +
    `lockDataDirectory(${JSON.stringify(directory)}); console.log(process.pid); setInterval(() => {}, 1000);`
  );
}

describe("the lock of a data directory", () => {
  it("creates the directory with mode 700, and a second attempt to lock it fails with an error that names the holder's PID", () =>
    withDirectory((directory) => {
      const lock = lockDataDirectory(directory);
      expect(statSync(directory).mode & 0o777).toBe(0o700);
      expect(dataDirectoryOwner(directory)).toBe(process.pid);
      const error = storageErrorOf(() => lockDataDirectory(directory));
      expect(error.code).toBe("directoryLocked");
      expect(error.message).toContain(`process ${process.pid}`);
      lock.release();
      expect(dataDirectoryOwner(directory)).toBeNull();
      lockDataDirectory(directory).release();
      expect(readdirSync(directory)).toEqual([]);
    }));

  it("is taken over from a process that has exited", () =>
    withDirectory(async (directory) => {
      const child = spawn(process.execPath, ["-e", ""]);
      const { pid } = child;
      await once(child, "exit");
      lockDataDirectory(directory).release();
      writeFileSync(`${directory}/lock`, `${pid} 1 boot`);
      expect(dataDirectoryOwner(directory)).toBeNull();
      const lock = lockDataDirectory(directory);
      expect(readFileSync(`${directory}/lock`, "utf8")).toContain(`${process.pid} `);
      lock.release();
    }));

  it("is taken over when another process has reused the holder's PID", () =>
    withDirectory((directory) => {
      lockDataDirectory(directory).release();
      writeFileSync(`${directory}/lock`, `${process.pid} 1 another-boot`);
      const lock = lockDataDirectory(directory);
      expect(readFileSync(`${directory}/lock`, "utf8")).not.toContain("another-boot");
      lock.release();
    }));

  it("is refused while another process holds it, and is available right after that process is killed", () =>
    withDirectory(async (directory) => {
      const words = ["--input-type=module", "-e", holdingProgram(directory)];
      const child = spawn(process.execPath, words, { stdio: ["ignore", "pipe", "inherit"] });
      await once(child.stdout, "data");
      const error = storageErrorOf(() => lockDataDirectory(directory));
      expect(error.message).toContain(`process ${child.pid}`);
      expect(error.message).toContain("Stop that process");
      child.kill("SIGKILL");
      // On platforms other than Linux, a killed process counts as running until its parent has reaped it.
      if (process.platform !== "linux") await once(child, "exit");
      lockDataDirectory(directory).release();
    }));

  it.skipIf(process.platform !== "linux")("is taken over from a zombie process", () =>
    withDirectory(async (directory) => {
      // The shell replaces itself with `sleep`, which never reaps the child, so the child becomes a zombie when it is killed.
      const script = '"$0" --input-type=module -e "$1" & exec sleep 60';
      const parent = spawn("sh", ["-c", script, process.execPath, holdingProgram(directory)], {
        stdio: ["ignore", "pipe", "inherit"],
      });
      const [line] = (await once(parent.stdout, "data")) as [Buffer];
      const pid = Number(line.toString());
      try {
        expect(dataDirectoryOwner(directory)).toBe(pid);
        process.kill(pid, "SIGKILL");
        const isZombie = (): boolean =>
          /\) Z /.test(readFileSync(`/proc/${pid}/stat`, "utf8")) &&
          readdirSync(`/proc/${pid}/task`).length === 1;
        while (!isZombie()) {
          await new Promise((resolve) => setTimeout(resolve, 5));
        }
        expect(dataDirectoryOwner(directory)).toBeNull();
        lockDataDirectory(directory).release();
      } finally {
        process.kill(pid, "SIGKILL");
        parent.kill("SIGKILL");
        await once(parent, "exit");
      }
    }),
  );
});

const hasPython = spawnSync("python3", ["-c", "import ctypes"]).status === 0;

/**
 * These tests need a process whose main thread has exited while another thread still runs. Node.js cannot do that, so they use
 * Python.
 */
describe.skipIf(process.platform !== "linux" || !hasPython)("a lock holder that is exiting", () => {
  /** Starts a process whose main thread has exited. Another thread runs until half a second after it receives a byte. */
  async function exitingOwner(directory: string): Promise<ChildProcessWithoutNullStreams> {
    const child = spawn("python3", [
      "-c",
      "import ctypes, os, threading, time\n" +
        "threading.Thread(target=lambda: (os.read(0, 1), time.sleep(0.5), os._exit(0))).start()\n" +
        "ctypes.CDLL(None).pthread_exit(None)",
    ]);
    onTestFinished(() => void child.kill("SIGKILL"));
    const stat = (): string => readFileSync(`/proc/${child.pid}/stat`, "utf8");
    await expect.poll(stat, { timeout: 20_000 }).toMatch(/\) Z /);
    lockDataDirectory(directory).release();
    writeFileSync(`${directory}/lock`, describeProcess(Number(child.pid)));
    return child;
  }

  it("makes lockDataDirectory wait until its last thread has exited", () =>
    withDirectory(async (directory) => {
      const child = await exitingOwner(directory);
      await new Promise((written) => child.stdin.write("x", written));
      const lock = lockDataDirectory(directory);
      expect(readdirSync(`/proc/${child.pid}/task`)).toHaveLength(1);
      expect(dataDirectoryOwner(directory)).toBe(process.pid);
      lock.release();
    }));

  it("makes dataDirectoryOwner wait, and then report no owner", () =>
    withDirectory(async (directory) => {
      const child = await exitingOwner(directory);
      await new Promise((written) => child.stdin.write("x", written));
      expect(dataDirectoryOwner(directory)).toBeNull();
    }));

  it("keeps the lock if one of its threads outlasts the wait, and the error says so", () =>
    withDirectory(async (directory) => {
      const child = await exitingOwner(directory);
      const error = storageErrorOf(() => lockDataDirectory(directory, 50));
      expect(error.code).toBe("directoryLocked");
      expect(error.message).toContain(`process ${child.pid}`);
      expect(error.message).toContain("after 50 ms the system still holds one of its threads");
    }));
});

describe("a new data directory", () => {
  it.skipIf(process.platform !== "linux")(
    "is made durable by syncing its parent and every newly created ancestor",
    () =>
      withDirectory((directory) => {
        const script = `
          import fileSystem from "node:fs";
          import { syncBuiltinESMExports } from "node:module";
          const { fsyncSync } = fileSystem;
          fileSystem.fsyncSync = (descriptor) => {
            fsyncSync(descriptor);
            console.log(fileSystem.readlinkSync("/proc/self/fd/" + descriptor));
          };
          syncBuiltinESMExports();
          const { lockDataDirectory } = await import(${JSON.stringify(source)});
          lockDataDirectory(process.argv[1]).release();`;
        const words = ["--input-type=module", "-e", script, `${directory}/new/data`];
        const { stdout, stderr, status } = spawnSync(process.execPath, words, { encoding: "utf8" });
        expect(status, stderr).toBe(0);
        const above = dirname(directory);
        const synced = stdout.trim().split("\n");
        expect(synced).toEqual(expect.arrayContaining([above, directory, `${directory}/new`]));
      }),
  );
});
