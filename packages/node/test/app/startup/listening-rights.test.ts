/** Clients that are sent data without asking again, when the rules change under them. */
import { expect, it, vi } from "vitest";
import type { RawClient } from "../../server/redis/support/raw-client.ts";
import { clientsOfLoneNode } from "./lone-node.ts";

const LISTENING = [
  ["subscribe", "SUBSCRIBE news"],
  ["psubscribe", "PSUBSCRIBE news*"],
  ["ssubscribe", "SSUBSCRIBE news"],
  ["client|tracking", "CLIENT TRACKING ON BCAST"],
  ["monitor", "MONITOR"],
] as const;
const SETTINGS = { "auth-timeout-ms": "0", "password-hash-iterations": "1000" };

function say(client: RawClient, line: string): Promise<string> {
  return client.ask(...line.split(" "));
}

async function untilOneWaits(admin: RawClient): Promise<void> {
  await vi.waitFor(
    async () => expect(await say(admin, "INFO clients")).toContain("blocked_clients:1"),
    { timeout: 10_000 },
  );
  // It is counted while its request is on its way, and in line before a later write is answered.
  await say(admin, "SET later 1");
}

it.each(["CONFIG SET requirepass secret", "ACL SETUSER default off"])(
  "%s closes who listens or waits without a login",
  async (change) => {
    const [admin, silent, waiter, ...others] = await clientsOfLoneNode(8, SETTINGS);
    await say(admin, "ACL SETUSER admin on nopass ~* &* +@all");
    await say(admin, "AUTH admin any");
    waiter.send("BLPOP jobs 0");
    await untilOneWaits(admin);
    for (const [at, [, line]] of LISTENING.entries()) await say(others[at], line);
    expect(await say(admin, change)).toBe("+OK\r\n");
    await say(admin, "RPUSH jobs private");
    await say(admin, "PUBLISH news private");
    for (const client of [waiter, ...others]) expect(await client.rest()).toBe("");
    expect(await say(admin, "BLPOP jobs 0")).toContain("private");
    expect(await say(silent, "AUTH admin any")).toBe("+OK\r\n");
  },
);

it("who loses the command by which it listens is closed, and nobody else", async () => {
  const [admin, ...others] = await clientsOfLoneNode(6, SETTINGS);
  await say(admin, "ACL SETUSER reader on nopass ~* &* +@all");
  for (const [at, [, line]] of LISTENING.entries()) {
    await say(others[at], "AUTH reader any");
    await say(others[at], line);
  }
  for (const [at, [name]] of LISTENING.entries()) {
    await say(admin, `ACL SETUSER reader -${name}`);
    await others[at].closed;
    const left = (await say(admin, "CLIENT LIST")).split("user=reader").length - 1;
    expect(left).toBe(LISTENING.length - 1 - at);
  }
});

it("a waiter that was closed is given nothing while its socket lingers", async () => {
  const [admin, waiter] = await clientsOfLoneNode(2, SETTINGS);
  await say(admin, "ACL SETUSER worker on nopass ~* &* +@all");
  await say(waiter, "HELLO 3 AUTH worker any");
  await say(waiter, "SUBSCRIBE news");
  waiter.send("BLPOP jobs 0");
  await untilOneWaits(admin);
  // Behind what it has not read it does not see the end.
  waiter.socket.pause();
  await say(admin, "PUBLISH news unread");
  await say(admin, "ACL SETUSER worker resetchannels");
  await say(admin, "RPUSH jobs one");
  expect(await say(admin, "BLPOP jobs 3")).toContain("one");
});
