/** Tests ACL changes while clients are subscribed, tracking keys, running MONITOR or blocked. */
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

function send(client: RawClient, line: string): Promise<string> {
  return client.ask(...line.split(" "));
}

async function untilOneIsBlocked(admin: RawClient): Promise<void> {
  await vi.waitFor(
    async () => expect(await send(admin, "INFO clients")).toContain("blocked_clients:1"),
    { timeout: 10_000 },
  );
  // INFO counts a client as blocked before its command has been applied. Once a later write is acknowledged, the client is certain
  // to be in the key's wait queue.
  await send(admin, "SET later 1");
}

it.each(["CONFIG SET requirepass secret", "ACL SETUSER default off"])(
  "%s disconnects unauthenticated clients that are subscribed, tracking keys, running MONITOR or blocked",
  async (change) => {
    const [admin, silent, waiter, ...others] = await clientsOfLoneNode(8, SETTINGS);
    await send(admin, "ACL SETUSER admin on nopass ~* &* +@all");
    await send(admin, "AUTH admin any");
    waiter.send("BLPOP jobs 0");
    await untilOneIsBlocked(admin);
    for (const [at, [, line]] of LISTENING.entries()) await send(others[at], line);
    expect(await send(admin, change)).toBe("+OK\r\n");
    await send(admin, "RPUSH jobs private");
    await send(admin, "PUBLISH news private");
    for (const client of [waiter, ...others]) expect(await client.rest()).toBe("");
    expect(await send(admin, "BLPOP jobs 0")).toContain("private");
    expect(await send(silent, "AUTH admin any")).toBe("+OK\r\n");
  },
);

it("revoking a subscribe, tracking or MONITOR command from a user disconnects only the clients that are using that command", async () => {
  const [admin, ...others] = await clientsOfLoneNode(6, SETTINGS);
  await send(admin, "ACL SETUSER reader on nopass ~* &* +@all");
  for (const [at, [, line]] of LISTENING.entries()) {
    await send(others[at], "AUTH reader any");
    await send(others[at], line);
  }
  for (const [at, [name]] of LISTENING.entries()) {
    await send(admin, `ACL SETUSER reader -${name}`);
    await others[at].closed;
    const left = (await send(admin, "CLIENT LIST")).split("user=reader").length - 1;
    expect(left).toBe(LISTENING.length - 1 - at);
  }
});

it("a blocked client that was disconnected by an ACL change pops no element, even while its socket is still open", async () => {
  const [admin, waiter] = await clientsOfLoneNode(2, SETTINGS);
  await send(admin, "ACL SETUSER worker on nopass ~* &* +@all");
  await send(waiter, "HELLO 3 AUTH worker any");
  await send(waiter, "SUBSCRIBE news");
  waiter.send("BLPOP jobs 0");
  await untilOneIsBlocked(admin);
  // The client does not read its pending data, so it does not notice that the server has closed the connection.
  waiter.socket.pause();
  await send(admin, "PUBLISH news unread");
  await send(admin, "ACL SETUSER worker resetchannels");
  await send(admin, "RPUSH jobs one");
  expect(await send(admin, "BLPOP jobs 3")).toContain("one");
});
