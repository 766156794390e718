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
  "BLMOVE list taken LEFT LEFT 0",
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

it("a blocking write that finds what it could not give back is answered", async () => {
  const answers = {
    "BLMOVE list taken LEFT LEFT 0": "first",
    "BRPOPLPUSH list taken 0": "last",
    "XREADGROUP GROUP group reader BLOCK 0 NOACK STREAMS stream >": "entry",
    "FETCH_OR_COMPUTE value 1000 hint": "hint",
  };
  const [other, ...clients] = await clientsOfLoneNode(1 + Object.keys(answers).length);
  await other.ask("RPUSH", "list", "first", "last");
  await other.ask("XADD", "stream", "*", "field", "entry");
  await other.ask("XGROUP", "CREATE", "stream", "group", "0");
  for (const [at, [request, word]] of Object.entries(answers).entries()) {
    clients[at].send("INCR n", request, "PING");
    clients[at].socket.end();
    expect(await clients[at].rest(), request).toMatch(new RegExp(`\r\n${word}\r\n\\+PONG\r\n$`));
  }
});

it("what BLPOP finds for a client that may be gone goes back", async () => {
  const [other, client] = await clientsOfLoneNode(2);
  await other.ask("RPUSH", "list", "a");
  // Behind a commit and a hash the end of the client is known.
  client.send("ACL SETUSER one >first", "BLPOP list 0");
  client.socket.end();
  expect(await client.rest()).toBe("+OK\r\n");
  expect(await other.ask("BRPOPLPUSH", "list", "taken", "0")).toBe("$1\r\na\r\n");
});
