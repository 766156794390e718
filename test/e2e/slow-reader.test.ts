/** Commands that print more than a pipe holds, for a reader that takes its time: `ferrite audit search | less`. */
import { spawn, type ChildProcessWithoutNullStreams } from "node:child_process";
import { once } from "node:events";
import { text } from "node:stream/consumers";
import { afterAll, beforeAll, expect, it, onTestFinished } from "vitest";
import { FERRITE, TestCluster, pause, until } from "./harness/cluster.ts";

/** With long rules: together several times what a pipe holds. */
const USERS = 400;
const RULES = ["a", "b", "c"].map((letter) => `~${letter.repeat(1000)}`);
/** A command that does not wait has ended by then, unless the machine is very busy. */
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

/** It has begun to print, and nothing of that was read. */
async function unread(line: string): Promise<ChildProcessWithoutNullStreams> {
  const port = String(cluster.nodes[0].port);
  const child = spawn(process.execPath, [FERRITE, ...line.split(" "), "--port", port]);
  onTestFinished(() => void child.kill("SIGKILL"));
  await once(child.stdout, "readable");
  await pause(READER_PAUSE_MS);
  return child;
}

const hasEnded = (child: ChildProcessWithoutNullStreams): boolean =>
  child.exitCode !== null || child.signalCode !== null;

it.each(["audit search --action acl.setuser --json", "user list --json"])(
  "%s ends when all of it was read",
  async (line) => {
    const child = await unread(line);
    const names = (await text(child.stdout)).match(/user\d+/g);
    expect(new Set(names).size).toBe(USERS);
    await until("it has ended", () => hasEnded(child));
    expect(child.exitCode).toBe(0);
  },
);

it("a command ends when its reader goes away, and says nothing of that", async () => {
  const child = await unread("audit search --json");
  child.stdout.destroy();
  expect(await text(child.stderr)).toBe("");
  await until("it has ended", () => hasEnded(child));
});

it("signals end it while it waits, also after the first has only stopped its work", async () => {
  const child = await unread(`audit tail --follow --json --lines ${USERS}`);
  await until("it has ended", () => !child.kill("SIGTERM") || hasEnded(child));
  // On a busy machine the first may come before anybody listens.
  expect(child.exitCode ?? child.signalCode).toBeOneOf([143, "SIGTERM"]);
});
