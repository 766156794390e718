/** Clients that send all they have and close their side, as `nc -N` does. */
import { expect, it } from "vitest";
import { clientsOfLoneNode } from "./lone-node.ts";

const TAKING_TIME = [
  "ACL SETUSER one on >first +@all ~*",
  "ACL SETUSER two on >second +@all ~*",
  "AUTH one first",
  "HELLO 2 AUTH two second",
  "ACL DELUSER one",
  "CONFIG SET maxmemory-policy allkeys-lru",
  "SAVE",
  "FERRITE.DOCTOR",
];

const BLOCKING = [
  "BLPOP list 0",
  "XREAD BLOCK 0 STREAMS stream $",
  "WAIT 1 0",
  "FERRITE.AUDIT FOLLOW 1000000 300000",
];

it("commands that take time are answered, and what follows them runs", async () => {
  const clients = await clientsOfLoneNode(TAKING_TIME.length);
  for (const [at, client] of clients.entries()) {
    client.send(TAKING_TIME[at], "INCR n");
    client.socket.end();
    expect(await client.rest(), TAKING_TIME[at]).toMatch(
      new RegExp(`^[^-].*\r\n:${at + 1}\r\n$`, "s"),
    );
  }
});

it("who is blocked is closed, and what follows does not run", async () => {
  const [other, ...clients] = await clientsOfLoneNode(1 + BLOCKING.length);
  await other.ask("SET", "n", "0");
  for (const [at, client] of clients.entries()) {
    client.send("PING", BLOCKING[at], "INCR n");
    client.socket.end();
    expect(await client.rest(), BLOCKING[at]).toBe("+PONG\r\n");
  }
  expect(await other.ask("INCR", "n")).toBe(":1\r\n");
});
