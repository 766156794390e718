import { spawn, spawnSync, type ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { mkdtempSync, readFileSync, readdirSync, rmSync, statSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { dirname } from "node:path";
import { describe, expect, it, onTestFinished } from "vitest";
import { dataDirectoryOwner, lockDataDirectory } from "../../src/disk/files/data-directory.ts";
import { describeProcess } from "../../src/disk/files/lock-owner.ts";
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

/** A program that takes the lock, says so, and stays. */
function holdingProgram(directory: string): string {
  return (
    `import { lockDataDirectory } from ${JSON.stringify(source)};` +
    `lockDataDirectory(${JSON.stringify(directory)}); console.log(process.pid); setInterval(() => {}, 1000);`
  );
}

describe("the lock of a data directory", () => {
  it("makes the directory for its owner only, and names the owner to a second one", () =>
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

  it("is taken over from a process that is gone", () =>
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

  it("is taken over when the process id is in use again by another process", () =>
    withDirectory((directory) => {
      lockDataDirectory(directory).release();
      writeFileSync(`${directory}/lock`, `${process.pid} 1 another-boot`);
      const lock = lockDataDirectory(directory);
      expect(readFileSync(`${directory}/lock`, "utf8")).not.toContain("another-boot");
      lock.release();
    }));

  it("stands against a living other process, and is taken right after its kill", () =>
    withDirectory(async (directory) => {
      const words = ["--input-type=module", "-e", holdingProgram(directory)];
      const child = spawn(process.execPath, words, { stdio: ["ignore", "pipe", "inherit"] });
      await once(child.stdout, "data");
      const error = storageErrorOf(() => lockDataDirectory(directory));
      expect(error.message).toContain(`process ${child.pid}`);
      expect(error.message).toContain("Stop that process");
      child.kill("SIGKILL");
      // Elsewhere a process is not seen to end before its parent has heard of it.
      if (process.platform !== "linux") await once(child, "exit");
      lockDataDirectory(directory).release();
    }));

  it.skipIf(process.platform !== "linux")(
    "is taken over from a process that has ended and that nobody asks for its exit code",
    () =>
      withDirectory(async (directory) => {
        // The shell becomes a program that never waits for the child it was given.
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

/** Only a program that can end one thread alone shows this state at will: Node.js can not. */
describe.skipIf(process.platform !== "linux" || !hasPython)("an owner that is ending", () => {
  /** Its first thread is gone; another one stays until half a second after it was sent a byte. */
  async function endingOwner(directory: string): Promise<ChildProcessWithoutNullStreams> {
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

  it("is waited for by who takes the lock", () =>
    withDirectory(async (directory) => {
      const child = await endingOwner(directory);
      await new Promise((written) => child.stdin.write("x", written));
      const lock = lockDataDirectory(directory);
      expect(readdirSync(`/proc/${child.pid}/task`)).toHaveLength(1);
      expect(dataDirectoryOwner(directory)).toBe(process.pid);
      lock.release();
    }));

  it("is waited for by who asks whether a node runs", () =>
    withDirectory(async (directory) => {
      const child = await endingOwner(directory);
      await new Promise((written) => child.stdin.write("x", written));
      expect(dataDirectoryOwner(directory)).toBeNull();
    }));

  it("keeps the lock when a thread of it outlasts the wait, and the refusal says why", () =>
    withDirectory(async (directory) => {
      const child = await endingOwner(directory);
      const error = storageErrorOf(() => lockDataDirectory(directory, 50));
      expect(error.code).toBe("directoryLocked");
      expect(error.message).toContain(`process ${child.pid}`);
      expect(error.message).toContain("after 50 ms the system still holds one of its threads");
    }));
});

describe("a new data directory", () => {
  it.skipIf(process.platform !== "linux")(
    "has its own name, and those of its new parents, made durable in the directories above",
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
