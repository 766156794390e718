/** Tests CLI commands whose output exceeds the pipe buffer while the reader is slow, as in `ferrite audit search | less`. */
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { FERRITE, TestCluster, pause, until } from "./harness/cluster.ts";

/** With their long rules, this many users produce several times more output than a pipe can buffer. */
const USERS = 400;
const RULES = ["a", "b", "c"].map((letter) => `~${letter.repeat(1000)}`);
/**
 * How long the reader waits before it reads. A command that did not wait for its reader would have exited by then, unless the
 * machine is very busy.
 */
const READER_PAUSE_MS = 500;

let cluster: TestCluster;
beforeAll(async () => {
  cluster = await TestCluster.start({ nodes: 1 });
  const client = await cluster.client(0);
  const users = Array.from({ length: USERS }, (_, at) => ["ACL", "SETUSER", `user${at}`, ...RULES]);
  expect(new Set(await Promise.all(client.pipeline(users)))).toEqual(new Set(["OK"]));
  client.close();
});
afterAll(() => cluster.close());

/** Starts a command, and returns once it has begun to print, without reading its output. */
async function unread(line: string): Promise<ChildProcessWithoutNullStreams> {
  const port = String(cluster.nodes[0].port);
  const child = spawn(process.execPath, [FERRITE, ...line.split(" "), "--port", port]);
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child.stdout, "readable");
  await pause(READER_PAUSE_MS);
  return child;
}

const hasExited = (child: ChildProcessWithoutNullStreams): boolean =>
  child.exitCode !== null || child.signalCode !== null;

it.each(["audit search --action acl.setuser --json", "user list --json"])(
  "`ferrite %s` exits only after all of its output has been written",
  async (line) => {
    const child = await unread(line);
    const names = (await text(child.stdout)).match(/user\d+/g);
    expect(new Set(names).size).toBe(USERS);
    await until("the command has exited", () => hasExited(child));
    expect(child.exitCode).toBe(0);
  },
);

it("a command exits silently when its reader closes the pipe", async () => {
  const child = await unread("audit search --json");
  child.stdout.destroy();
  expect(await text(child.stderr)).toBe("");
  await until("the command has exited", () => hasExited(child));
});

it("repeated SIGTERMs terminate a command that is blocked on its output, even though the first one only asks it to stop", async () => {
  const child = await unread(`audit tail --follow --json --lines ${USERS}`);
  await until("the command has exited", () => !child.kill("SIGTERM") || hasExited(child));
  // On a busy machine, the first signal may arrive before the handler is installed. The signal then kills the process directly,
  // without exit code 143.
  expect(child.exitCode ?? child.signalCode).toBeOneOf([143, "SIGTERM"]);
});
